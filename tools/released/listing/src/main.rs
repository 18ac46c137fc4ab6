//! Lists the API of crates, one fact in each line: `kafka-codec-listing RUSTDOC-JSON...`.
//!
//! The lines are chosen so that a breaking change removes or changes one, while a compatible addition only adds lines.

use anyhow::{Context, Result, ensure};
use public_api::{Builder, PublicItem};
use rustdoc_types::{
    Attribute, Crate, FORMAT_VERSION, GenericBound, GenericParamDef, GenericParamDefKind, Id, Item,
    ItemEnum, StructKind, Trait, VariantKind,
};
use std::collections::{BTreeSet, HashMap};
use std::io::{self, Write};
use std::{env, fs};

fn main() -> Result<()> {
    let mut output = io::BufWriter::new(io::stdout().lock());
    for path in env::args().skip(1) {
        for line in list(&path).with_context(|| format!("cannot list {path}"))? {
            writeln!(output, "{line}")?;
        }
    }
    Ok(output.flush()?)
}

fn list(path: &str) -> Result<BTreeSet<String>> {
    let json = fs::read_to_string(path)?;
    // The version is checked first, since another format may fail to parse with an obscure error.
    ensure!(
        json.contains(&format!("\"format_version\":{FORMAT_VERSION}")),
        "this compiler does not write rustdoc JSON of format {FORMAT_VERSION}: use Rust 1.95, or update public-api"
    );
    let items = Builder::from_rustdoc_json(path).omit_blanket_impls(true).sorted(false).build()?;
    let api = Api {
        docs: serde_json::from_str(&json)?,
        public: items.items().map(|item| (item.id(), item)).collect(),
    };
    Ok(items.items().flat_map(|item| api.facts(item)).collect())
}

/// The documentation of a crate, and the items in it that programs can name.
struct Api<'a> {
    docs: Crate,
    public: HashMap<Id, &'a PublicItem>,
}

impl Api<'_> {
    /// Returns the lines for an item.
    fn facts(&self, public: &PublicItem) -> Vec<String> {
        let mut line = self.text(public);
        let Some(item) = self.docs.index.get(&public.id()) else { return vec![line] };
        if let ItemEnum::Impl(block) = &item.inner
            && (block.trait_.is_none() || block.is_negative)
        {
            return Vec::new();
        }
        if let Some(parent) = public.parent_id()
            && let Some(ItemEnum::Impl(block)) = self.docs.index.get(&parent).map(|it| &it.inner)
        {
            // The trait fixes the signatures of its functions.
            if block.trait_.is_some() && matches!(item.inner, ItemEnum::Function(_)) {
                return Vec::new();
            }
            // The bounds of the block apply to each item in it.
            line = format!("{} {{ {line} }}", self.text(self.public[&parent]));
        }
        let mut facts = Vec::new();
        if let Some(members) = self.closed_members(item) {
            facts.push(format!("{line} has exactly [{}]", members.join(", ")));
        }
        if matches!(&item.inner, ItemEnum::Trait(it) if it.is_dyn_compatible) {
            facts.push(format!("{line} is dyn compatible"));
        }
        // Adding `const` is compatible.
        facts.push(line.replacen("pub const fn", "pub fn", 1));
        facts.push(line);
        facts
    }

    /// Returns the declaration of an item, without what shows only its private fields.
    fn text(&self, public: &PublicItem) -> String {
        let mut text = public.to_string();
        match self.docs.index.get(&public.id()).map(|item| &item.inner) {
            Some(ItemEnum::Struct(_)) => {
                while text.contains(", _)") {
                    text = text.replace(", _)", ")");
                }
                text.replace("(_)", "")
            }
            // Some derives, such as that of defmt, add a bound for the type of each field.
            Some(ItemEnum::Impl(block)) if block.generics.params.iter().all(is_lifetime) => {
                text.truncate(text.find(" where ").unwrap_or(text.len()));
                text
            }
            _ => text,
        }
    }

    /// Returns the members that a program has to name all at once, to construct, match or implement `item`.
    fn closed_members(&self, item: &Item) -> Option<Vec<String>> {
        if item.attrs.contains(&Attribute::NonExhaustive) {
            return None;
        }
        let mut members = match &item.inner {
            ItemEnum::Struct(it) => match &it.kind {
                StructKind::Unit => Vec::new(),
                StructKind::Tuple(fields) => fields.iter().copied().collect::<Option<_>>()?,
                StructKind::Plain { fields, has_stripped_fields } => {
                    (!has_stripped_fields).then(|| fields.clone())?
                }
            },
            ItemEnum::Variant(it) => match &it.kind {
                VariantKind::Plain => Vec::new(),
                VariantKind::Tuple(fields) => fields.iter().copied().collect::<Option<_>>()?,
                VariantKind::Struct { fields, has_stripped_fields } => {
                    (!has_stripped_fields).then(|| fields.clone())?
                }
            },
            // The order stays, since casts and comparisons depend on it.
            ItemEnum::Enum(it) if !it.has_stripped_variants => {
                return Some(it.variants.iter().map(|id| self.name(id)).collect());
            }
            ItemEnum::Trait(it) if !self.is_sealed(it) => {
                it.items.iter().copied().filter(|id| self.is_required(id)).collect()
            }
            _ => return None,
        };
        members.sort_by_key(|id| self.name(id));
        Some(members.iter().map(|id| self.name(id)).collect())
    }

    /// Returns `true` if programs cannot implement the trait, because they cannot name a supertrait.
    fn is_sealed(&self, it: &Trait) -> bool {
        it.bounds.iter().any(|bound| {
            let GenericBound::TraitBound { trait_, .. } = bound else { return false };
            let is_foreign = self.docs.paths.get(&trait_.id).is_some_and(|path| path.crate_id != 0);
            let parent = self.docs.index.get(&trait_.id).map(|parent| &parent.inner);
            !is_foreign
                && (!self.public.contains_key(&trait_.id)
                    || matches!(parent, Some(ItemEnum::Trait(parent)) if self.is_sealed(parent)))
        })
    }

    /// Returns `true` if an item of a trait has no default.
    fn is_required(&self, id: &Id) -> bool {
        match &self.docs.index[id].inner {
            ItemEnum::Function(function) => !function.has_body,
            ItemEnum::AssocConst { value, .. } => value.is_none(),
            ItemEnum::AssocType { type_, .. } => type_.is_none(),
            _ => false,
        }
    }

    fn name(&self, id: &Id) -> String {
        self.docs.index[id].name.clone().unwrap_or_default()
    }
}

fn is_lifetime(parameter: &GenericParamDef) -> bool {
    matches!(parameter.kind, GenericParamDefKind::Lifetime { .. })
}
