//! Compares the named constants with the classes of Kafka, in both directions.

use super::Check;
use crate::constants::{Class, Constants};
use std::collections::BTreeSet;

impl Check<'_> {
    pub(super) fn constants(&mut self, ours: &Constants, classes: &[Class]) {
        let mut defined = BTreeSet::new();
        for class in classes {
            let members = self.release.constants.get(class.name).into_iter().flatten();
            let members: Vec<_> = members
                .filter_map(|(member, number)| Some((class.constant(member)?, number)))
                .collect();
            // Another class may define the same constants, and would hide that this one has moved.
            if members.is_empty() && self.is_newest() {
                self.report(class.ours, "class", "none".into(), class.name.into());
            }
            for (name, theirs) in members {
                let place = format!("{}::{name}", class.ours);
                let is_first = defined.insert(place.clone());
                match ours.get(&place) {
                    Some(ours) => self.same(&place, "value", theirs, ours),
                    None if is_first => {
                        let line =
                            format!("pub const {name}: i{} = {};", theirs.bits, theirs.value);
                        self.report_new(&place, "value", theirs.to_string(), line);
                    }
                    None => {}
                }
            }
        }
        for (place, number) in ours {
            if defined.contains(place) {
                self.result.constants += 1;
            } else {
                self.report(place, "value", "none".into(), number.to_string());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::Comparison;
    use crate::constants::Number;
    use crate::release::Release;

    const CLASSES: &[Class] = &[
        Class { ours: "Mode", name: "Modes", members: "*" },
        Class { ours: "Mode", name: "Request", members: "USE_*_MODE" },
    ];
    /// The class, the member, the value and its width.
    type Member = (&'static str, &'static str, i64, u8);
    const ON: Member = ("Modes", "ON", 1, 8);
    const OFF: Member = ("Modes", "OFF", 0, 8);
    const USE_ON: Member = ("Request", "USE_ON_MODE", 1, 8);

    /// Compares `Mode::OFF` and `Mode::ON` with a release that has these members.
    fn compare(version: &str, members: &[Member]) -> Comparison {
        let mut release = Release { version: version.into(), ..Release::default() };
        for &(class, member, value, bits) in members {
            let class = release.constants.entry(class.into()).or_default();
            class.insert(member.into(), Number { value, bits });
        }
        let ours = [("Mode::OFF", 0), ("Mode::ON", 1)];
        let ours = ours.map(|(path, value)| (path.into(), Number { value, bits: 8 }));
        let mut check = Check { release: &release, renames: &[], result: Comparison::default() };
        check.constants(&ours.into(), CLASSES);
        check.result
    }

    fn lines(version: &str, members: &[Member]) -> Vec<String> {
        compare(version, members).differences.iter().map(|d| d.show(version).to_string()).collect()
    }

    #[test]
    fn equal_constants_are_counted_once_and_other_members_are_ignored() {
        let found = compare("4.4.0", &[ON, OFF, USE_ON, ("Request", "USE_LIMIT", 9, 32)]);
        assert_eq!((found.differences, found.constants), (vec![], 2));
    }

    #[test]
    fn wrong_value_is_reported_in_either_class() {
        let line = ["Mode::ON: value 2_i8 in 4.4.0, 1_i8 here"];
        assert_eq!(lines("4.4.0", &[("Modes", "ON", 2, 8), OFF, USE_ON]), line);
        assert_eq!(lines("4.4.0", &[ON, OFF, ("Request", "USE_ON_MODE", 2, 8)]), line);
    }

    #[test]
    fn wrong_type_is_reported() {
        let found = lines("4.4.0", &[ON, ("Modes", "OFF", 0, 16), USE_ON]);
        assert_eq!(found, ["Mode::OFF: value 0_i16 in 4.4.0, 0_i8 here"]);
    }

    #[test]
    fn missing_constant_is_reported_once_with_the_line_to_add() {
        let members = [ON, OFF, ("Modes", "AUTO", -1, 8), ("Request", "USE_AUTO_MODE", -1, 8)];
        assert_eq!(lines("4.5.0", &members), ["Mode::AUTO: value -1_i8 in 4.5.0, none here"]);
        let new = compare("4.5.0", &members).differences.remove(0).new;
        assert_eq!(new.as_deref(), Some("pub const AUTO: i8 = -1;"));
    }

    #[test]
    fn extra_constant_is_reported_in_every_release() {
        for version in ["3.9.2", "4.4.0"] {
            let line = format!("Mode::OFF: value none in {version}, 0_i8 here");
            assert_eq!(lines(version, &[ON, USE_ON]), [line]);
            assert_eq!(compare(version, &[ON, USE_ON]).constants, 1);
        }
    }

    #[test]
    fn class_that_the_newest_release_lacks_is_reported() {
        assert_eq!(lines("4.4.0", &[ON, OFF]), ["Mode: class none in 4.4.0, Request here"]);
        assert_eq!(lines("3.9.2", &[ON, OFF]), [""; 0]);
    }
}
