//! Finds paths with a misspelt namespace, client, fault or site:
//! `--set namespace.kvv.cache.edge.ttl=30s` creates a new, incomplete table if there is no
//! namespace `kvv`, and `--set fault.ct=off` would do nothing.

use crate::spec::faults::FaultSpec;
use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::spec::sites::SiteSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node, suggestion};

/// The tables whose entries have names of the user.
const SECTIONS: [&str; 4] = ["namespace", "client", "fault", "site"];

/// The names of the tables before a change.
pub(crate) struct TableNames([Vec<String>; SECTIONS.len()]);

impl TableNames {
    pub(crate) fn of(document: &Document) -> TableNames {
        let names = |section| {
            document
                .entries(section)
                .map(|entry| entry.key.clone())
                .collect()
        };
        TableNames(SECTIONS.map(names))
    }

    /// Checks that paths have not created incomplete tables.
    ///
    /// # Errors
    /// One error for each such table, at its name in the path.
    pub(crate) fn check(&self, changed: &Document) -> Result<(), Diagnostics> {
        self.check_new(changed, |section, entry| {
            is_created_by_path(entry) && is_incomplete(section, &entry.node)
        })
    }

    /// Checks that only existing tables have been switched off. A sweep may switch off a table that
    /// only some of its points have.
    ///
    /// # Errors
    /// As for [`TableNames::check`].
    pub(crate) fn check_switched_off(&self, changed: &Document) -> Result<(), Diagnostics> {
        self.check_new(changed, |_, entry| entry.node.is_off())
    }

    fn check_new(
        &self,
        changed: &Document,
        is_misspelt: impl Fn(&str, &Entry) -> bool,
    ) -> Result<(), Diagnostics> {
        let mut errors = Vec::new();
        for (section, known) in SECTIONS
            .into_iter()
            .zip(&self.0)
            .filter(|(_, known)| !known.is_empty())
        {
            let new = changed
                .entries(section)
                .filter(|entry| !known.contains(&entry.key));
            for entry in new.filter(|entry| is_misspelt(section, entry)) {
                let problem = format!("the scenario has no {section} `{}`", entry.key);
                let help = suggestion(&entry.key, known, "names");
                errors.push(Diagnostic::at(problem, entry.key_span.clone(), help));
            }
        }
        Diagnostics::check(errors)
    }
}

/// A table that a path has created has no text of its own, so its place is its key.
fn is_created_by_path(entry: &Entry) -> bool {
    entry.node.span == entry.key_span
}

fn is_incomplete(section: &str, node: &Node) -> bool {
    match section {
        "namespace" => node.deserialize::<NamespaceSpec>().is_err(),
        "client" => node.deserialize::<ClientSpec>().is_err(),
        "fault" => node.deserialize::<FaultSpec>().is_err(),
        _ => node.deserialize::<SiteSpec>().is_err(),
    }
}
