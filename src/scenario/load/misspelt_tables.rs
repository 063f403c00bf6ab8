//! Finds paths that misspell the name of a namespace, client, peak, fault or site.
//!
//! Without this check, `--set namespace.kvv.cache.edge.ttl=30s` would create a new, incomplete
//! namespace `kvv`, and `--set fault.ct=off` would silently do nothing.

use crate::spec::clients::{ClientSpec, PeakSpec};
use crate::spec::faults::FaultSpec;
use crate::spec::namespaces::NamespaceSpec;
use crate::spec::sites::SiteSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node, suggestion};

/// A top-level table whose entries have names that the user chose.
#[derive(Clone, Copy)]
enum NamedSection {
    Namespace,
    Client,
    Peak,
    Fault,
    Site,
}

impl NamedSection {
    const ALL: [NamedSection; 5] = [
        Self::Namespace,
        Self::Client,
        Self::Peak,
        Self::Fault,
        Self::Site,
    ];

    fn key(self) -> &'static str {
        match self {
            Self::Namespace => "namespace",
            Self::Client => "client",
            Self::Peak => "peak",
            Self::Fault => "fault",
            Self::Site => "site",
        }
    }

    /// Whether a table is a valid entry of this section on its own.
    fn accepts(self, table: &Node) -> bool {
        match self {
            Self::Namespace => table.deserialize::<NamespaceSpec>().is_ok(),
            Self::Client => table
                .deserialize::<ClientSpec>()
                .is_ok_and(|spec| spec.namespace.is_some() || spec.steps.is_some()),
            Self::Peak => table.deserialize::<PeakSpec>().is_ok(),
            Self::Fault => table.deserialize::<FaultSpec>().is_ok(),
            Self::Site => table.deserialize::<SiteSpec>().is_ok(),
        }
    }
}

/// The names of the namespaces, clients, peaks, faults and sites of a document before a change.
pub(super) struct TableNames {
    /// The names in each section. Empty sections are left out, because they have no name that could
    /// be misspelt.
    by_section: Vec<(NamedSection, Vec<String>)>,
}

impl TableNames {
    pub(super) fn of(document: &Document) -> TableNames {
        let mut by_section = Vec::new();
        for section in NamedSection::ALL {
            let entries = document.entries(section.key());
            let names: Vec<String> = entries.map(|entry| entry.key.clone()).collect();
            if !names.is_empty() {
                by_section.push((section, names));
            }
        }
        TableNames { by_section }
    }

    /// Checks that no path has created an incomplete table under a new name. Each error points to
    /// that name in the path.
    pub(super) fn check_created_tables(&self, changed: &Document) -> Result<(), Diagnostics> {
        self.check_new_entries(changed, |section, entry| {
            is_created_by_path(entry) && !section.accepts(&entry.node)
        })
    }

    /// Checks that only existing tables have been switched off. Sweeps skip this check, because
    /// they may switch off a table that exists only at some of their points.
    pub(super) fn check_switched_off_tables(&self, changed: &Document) -> Result<(), Diagnostics> {
        self.check_new_entries(changed, |_, entry| entry.node.is_off())
    }

    fn check_new_entries(
        &self,
        changed: &Document,
        is_misspelt: impl Fn(NamedSection, &Entry) -> bool,
    ) -> Result<(), Diagnostics> {
        let mut errors = Vec::new();
        for (section, known) in &self.by_section {
            for entry in changed.entries(section.key()) {
                if is_misspelt(*section, entry) && !known.contains(&entry.key) {
                    let message = format!("the scenario has no {} `{}`", section.key(), entry.key);
                    let help = suggestion(&entry.key, known, "names");
                    errors.push(Diagnostic::new_with_help(
                        message,
                        entry.key_place.clone(),
                        help,
                    ));
                }
            }
        }
        Diagnostics::check(errors)
    }
}

/// Whether a table was created by a path rather than written out. Such a table has no text of its
/// own, so it has the same place as its key.
fn is_created_by_path(entry: &Entry) -> bool {
    entry.node.place == entry.key_place
}
