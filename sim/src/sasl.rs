//! Logins.
#[derive(Debug, Default)]
pub(crate) struct Sasl {
    is_required: bool,
    logins: std::collections::BTreeMap<u64, Login>,
}
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Login {
    None,
    Required,
    Plain,
    Done,
    Failed,
}
impl Sasl {
    pub(crate) fn new(users: &[(String, String)]) -> Self {
        new!(Self { is_required: !users.is_empty() })
    }
    pub(crate) fn login(&mut self, id: u64) -> &mut Login {
        self.logins.entry(id).or_insert(if self.is_required {
            Login::Required
        } else {
            Login::None
        })
    }
    pub(crate) fn forget(&mut self, id: u64) {
        self.logins.remove(&id);
    }
}
