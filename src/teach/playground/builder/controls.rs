//! The controls of the builder, and the design behind each of their choices.

use std::mem::discriminant;

use itertools::Itertools;
use serde::Serialize;

use edgelag_model::case::Case;
use edgelag_model::topology::{Location, find_location};
use edgelag_scenario::presets;

use super::cities;
use super::design::{Design, Fault, Policy};
use crate::playground::error::RequestError;

/// Where the replicas go when a policy replaces a preset.
const DEFAULT_REPLICAS: [&str; 3] = ["IAD", "FRA", "SIN"];

const TTL_SECONDS: [u32; 3] = [10, 60, 300];

const IN_THE_FILE: &str = "Edit the scenario file to change this.";

/// A setting, as `pages/play/controls.js` shows it.
#[derive(Debug, Serialize)]
pub(crate) struct Control {
    /// Also identifies it.
    pub(super) label: &'static str,
    #[serde(flatten)]
    input: Input,
    /// Why it can't be changed.
    disabled: Option<&'static str>,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum Input {
    Radio {
        choices: Vec<Choice>,
    },
    Checkbox {
        choices: Vec<Choice>,
    },
    Select {
        choices: Vec<Choice>,
    },
    Number {
        value: f64,
        #[serde(skip)]
        field: Field,
    },
}

type Field = fn(&mut Design) -> &mut Option<f64>;

#[derive(Debug, Serialize)]
struct Choice {
    label: String,
    hint: Option<&'static str>,
    is_selected: bool,
    /// The design after a click, or why there is none.
    #[serde(skip)]
    outcome: Result<Design, &'static str>,
}

pub(super) fn controls(design: &Design, case: &Case) -> Vec<Control> {
    let mut controls = vec![replicas(design, case), policies(design)];
    controls.extend(policy_settings(design, case));
    controls.extend([
        preset_list(design),
        cache(design),
        faults(design, case),
        clients(design, case),
    ]);

    let numbers: [(&str, Field); 3] = [
        ("Reads per second", |it| &mut it.reads),
        ("Writes per second", |it| &mut it.writes),
        ("Keys", |it| &mut it.keys),
    ];
    for (label, field) in numbers {
        let value = *field(&mut design.clone());
        controls.extend(value.map(|value| Control::new(label, Input::Number { value, field })));
    }
    controls
}

impl Control {
    fn new(label: &'static str, input: Input) -> Control {
        Control {
            label,
            input,
            disabled: None,
        }
    }

    /// The design after a click on the choice with this label, or after entering this number.
    pub(super) fn choose(&self, choice: &str, design: &Design) -> Result<Design, RequestError> {
        let impossible = |reason: &str| RequestError::Impossible(reason.to_owned());
        if let Some(reason) = self.disabled {
            return Err(impossible(reason));
        }

        match &self.input {
            Input::Radio { choices } | Input::Checkbox { choices } | Input::Select { choices } => {
                let found = choices.iter().find(|it| it.label == choice);
                let found =
                    found.ok_or_else(|| impossible("That choice is not available here."))?;
                found.outcome.clone().map_err(impossible)
            }
            Input::Number { field, .. } => {
                let number = choice
                    .parse()
                    .ok()
                    .filter(|&it: &f64| it > 0.0 && it.is_finite());
                let mut design = design.clone();
                *field(&mut design) =
                    Some(number.ok_or_else(|| impossible("Enter a positive number."))?);
                Ok(design)
            }
        }
    }
}

impl Choice {
    /// It is selected if it would change nothing.
    fn new(label: &str, design: &Design, change: impl FnOnce(&mut Design)) -> Choice {
        let mut changed = design.clone();
        change(&mut changed);
        Choice {
            label: label.to_owned(),
            hint: None,
            is_selected: changed == *design,
            outcome: Ok(changed),
        }
    }
}

fn replicas(design: &Design, case: &Case) -> Control {
    let disabled = if design.has_preset() {
        Some("The preset places its own replicas.")
    } else {
        case.locations
            .iter()
            .any(Location::is_node)
            .then_some(IN_THE_FILE)
    };

    let input = toggles(case, &design.replicas, |it| {
        design.clone().with_replicas(it)
    });
    Control {
        label: "Replicas",
        input,
        disabled,
    }
}

fn clients(design: &Design, case: &Case) -> Control {
    let input = toggles(case, design.clients.as_deref().unwrap_or_default(), |it| {
        let mut changed = design.clone();
        changed.clients = Some(it);
        changed
    });
    Control {
        label: "Clients",
        input,
        disabled: design.clients.is_none().then_some(IN_THE_FILE),
    }
}

/// A checkbox for each of the builder's cities, and for any other selected location.
fn toggles(case: &Case, selected: &[String], apply: impl Fn(Vec<String>) -> Design) -> Input {
    let cities = cities().into_iter().map(|it| (it.name, it.label));
    let others = selected.iter().map(|it| (it.clone(), it.clone()));

    let mut choices = Vec::new();
    for (name, fallback) in cities.chain(others).unique_by(|(name, _)| name.clone()) {
        let is_selected = selected.contains(&name);
        let mut toggled = selected
            .iter()
            .filter(|&it| *it != name)
            .cloned()
            .collect_vec();
        toggled.extend((!is_selected).then(|| name.clone()));

        let known = case.locations.iter().find(|it| it.name == name);
        choices.push(Choice {
            label: known.map_or(fallback, |it| it.label.clone()),
            hint: None,
            is_selected,
            outcome: if toggled.is_empty() {
                Err("Add another location before you remove the last one.")
            } else {
                Ok(apply(toggled))
            },
        });
    }
    Input::Checkbox { choices }
}

fn policies(design: &Design) -> Control {
    let replicas = if design.has_preset() {
        DEFAULT_REPLICAS.map(str::to_owned).to_vec()
    } else {
        design.replicas.clone()
    };
    let leader = || match &design.policy {
        Policy::Primary { at } | Policy::Consensus { leader: at } => at.clone(),
        _ => replicas[0].clone(),
    };
    let all = [
        (
            "Primary",
            "Asynchronous read replicas",
            Policy::Primary { at: leader() },
        ),
        (
            "Quorum",
            "Leaderless; strict if R\u{a0}+\u{a0}W\u{a0}>\u{a0}N",
            Policy::Quorum { r: 1, w: 1 },
        ),
        (
            "Consensus",
            "A leader and a majority, as in Raft",
            Policy::Consensus { leader: leader() },
        ),
        (
            "Multi-primary",
            "Every replica accepts writes",
            Policy::MultiPrimary,
        ),
    ];

    let choices = all.map(|(label, hint, policy)| Choice {
        hint: Some(hint),
        ..Choice::new(label, design, |it| {
            if discriminant(&it.policy) != discriminant(&policy) {
                it.policy = policy;
                it.replicas.clone_from(&replicas);
            }
        })
    });
    Control::new(
        "Replication",
        Input::Radio {
            choices: choices.into(),
        },
    )
}

fn policy_settings(design: &Design, case: &Case) -> Vec<Control> {
    let choice = |label: &str, policy| Choice::new(label, design, |it| it.policy = policy);
    let leaders = |label, policy: fn(String) -> Policy| {
        let replicas = design
            .replicas
            .iter()
            .filter_map(|it| find_location(&case.locations, it));
        let locations = replicas.map(|at| &case.locations[at]);
        let choices = locations
            .map(|it| choice(&it.label, policy(it.name.clone())))
            .collect();
        Control::new(label, Input::Select { choices })
    };
    let namespace = &case.namespaces[0];
    let sizes = |label, policy: &dyn Fn(u16) -> Policy| {
        let all = 1..=namespace.policy.copies_per_key(&namespace.placement);
        let choices = all
            .map(|size| choice(&size.to_string(), policy(size)))
            .collect();
        Control::new(label, Input::Radio { choices })
    };

    match design.policy {
        Policy::Primary { .. } => vec![leaders("Primary location", |at| Policy::Primary { at })],
        Policy::Consensus { .. } => vec![leaders("Initial leader", |leader| Policy::Consensus {
            leader,
        })],
        Policy::Quorum { r, w } => vec![
            sizes("Read quorum (R)", &|r| Policy::Quorum { r, w }),
            sizes("Write quorum (W)", &|w| Policy::Quorum { r, w }),
        ],
        Policy::MultiPrimary | Policy::Preset(_) | Policy::Other => Vec::new(),
    }
}

fn preset_list(design: &Design) -> Control {
    let sorted = presets().iter().sorted_by_key(|it| it.title.to_lowercase());
    let choices = sorted.map(|preset| {
        Choice::new(preset.title, design, |it| {
            it.policy = Policy::Preset(preset.name);
        })
    });
    Control::new(
        "Or a preset",
        Input::Select {
            choices: choices.collect(),
        },
    )
}

fn cache(design: &Design) -> Control {
    let choice = |label: &str, seconds: Option<u32>, purges: bool| {
        Choice::new(label, design, |it| {
            (it.ttl, it.purges) = (seconds.map(|it| format!("{it}s")), purges);
        })
    };

    let mut choices = vec![choice(
        if design.has_preset() {
            "As in the preset"
        } else {
            "None"
        },
        None,
        false,
    )];
    choices.extend(TTL_SECONDS.map(|it| choice(&format!("{it} s TTL"), Some(it), false)));
    choices.push(choice("60 s TTL + purge", Some(60), true));
    Control::new("Edge cache", Input::Radio { choices })
}

fn faults(design: &Design, case: &Case) -> Control {
    let mut choices = vec![Choice::new("None", design, |it| it.fault = None)];
    for fault in Fault::all(case) {
        choices.push(Choice::new(&fault.label, design, |it| {
            it.fault = Some(fault.clone());
        }));
    }

    let has_other_faults = case.faults.len() > usize::from(design.fault.is_some());
    Control {
        label: "Fault",
        input: Input::Select { choices },
        disabled: has_other_faults.then_some(IN_THE_FILE),
    }
}
