//! The controls of the builder, and the design behind each of their choices.

use std::mem::discriminant;

use itertools::Itertools;
use serde::Serialize;

use edgelag_model::case::{Adjustable, Case};
use edgelag_model::topology::{Location, find_location};
use edgelag_scenario::presets;

use super::cities;
use super::design::{Design, Fault, Policy, is_purged};
use super::field::{Field, display};
use super::slo::Slo;
use crate::playground::error::RequestError;

/// Where the replicas go when a policy replaces a preset.
const DEFAULT_REPLICAS: [&str; 3] = ["IAD", "FRA", "SIN"];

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
    Text {
        value: String,
        /// What applies while the box is empty.
        placeholder: String,
        #[serde(skip)]
        target: Target,
    },
    /// A button that searches for a field's best value.
    Solve {
        #[serde(skip)]
        field: Field,
    },
}

/// What a text box edits.
#[derive(Clone, Copy, Debug)]
enum Target {
    Field(Field),
    SloLimit,
}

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
    controls.push(preset_list(design));
    controls.extend(cache(design, case));
    controls.extend([faults(design, case), clients(design, case)]);

    let workload = Field::WORKLOAD
        .into_iter()
        .filter(|field| !design.file_only.contains(field));
    controls.extend(workload.map(|field| text_box(field, design, case)));
    controls.extend(capacity(design, case));
    controls.extend(slo(design, case));
    controls.extend(solve_buttons(design, case));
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

    /// Returns the field that this button solves for.
    pub(super) fn unknown(&self) -> Option<Field> {
        match self.input {
            Input::Solve { field } => Some(field),
            _ => None,
        }
    }

    /// Returns the design after clicking the choice with this label, or entering this text.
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
            Input::Text { target, .. } => {
                let (mut design, text) = (design.clone(), choice.trim());
                match *target {
                    Target::Field(field) => design.enter(field, text),
                    Target::SloLimit => design.slo = design.slo.map(|slo| slo.with_limit(text)),
                }
                Ok(design)
            }
            Input::Solve { .. } => Err(impossible("This button has no choices.")),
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

/// Returns true if a vendor runs the store, and so limits what customers can change.
pub(super) fn is_hosted(case: &Case) -> bool {
    case.namespaces[0].adjustable().is_some()
}

fn allows(case: &Case, setting: Adjustable) -> bool {
    let adjustable = case.namespaces[0].adjustable();
    adjustable.is_none_or(|settings| settings.contains(&setting))
}

fn text_box(field: Field, design: &Design, case: &Case) -> Control {
    let value = design.values.get(&field);
    let placeholder = match design.effective.get(&field) {
        _ if value.is_some() => String::new(),
        Some(inherited) => format!("{} (default)", display(inherited)),
        None if field == Field::Ttl && case.namespaces[0].edge.is_some() => "never".to_owned(),
        None => field.default_text().unwrap_or_default().to_owned(),
    };

    let input = Input::Text {
        value: value.map(display).unwrap_or_default(),
        placeholder,
        target: Target::Field(field),
    };
    Control::new(field.label(), input)
}

fn cache(design: &Design, case: &Case) -> Vec<Control> {
    let namespace = &case.namespaces[0];
    let mut controls = Vec::new();
    if allows(case, Adjustable::Ttl) {
        controls.push(text_box(Field::Ttl, design, case));
    }

    if namespace.edge.is_some() && allows(case, Adjustable::Purge) {
        let choice = |label, purges| Choice {
            is_selected: purges == is_purged(namespace),
            ..Choice::new(label, design, |new| new.purges = Some(purges))
        };
        let choices = vec![choice("Off", false), choice("On", true)];
        controls.push(Control::new("Purge on write", Input::Select { choices }));
    }
    controls
}

fn capacity(design: &Design, case: &Case) -> Vec<Control> {
    if is_hosted(case) {
        return Vec::new();
    }

    let dependent = |field, needed, reason| Control {
        disabled: (!design.effective.contains_key(&needed)).then_some(reason),
        ..text_box(field, design, case)
    };
    let mut controls = vec![
        text_box(Field::Service, design, case),
        dependent(Field::Concurrency, Field::Service, "needs a service time"),
    ];
    if design.is_shardable {
        controls.push(dependent(
            Field::Machines,
            Field::Concurrency,
            "needs concurrency",
        ));
    }
    controls
}

fn slo(design: &Design, case: &Case) -> Vec<Control> {
    let mut choices = vec![Choice::new("None", design, |new| new.slo = None)];
    for slo in Slo::all(case, design.effective.contains_key(&Field::Concurrency)) {
        let current = design.slo.clone().filter(|old| old.label == slo.label);
        choices.push(Choice::new(slo.label, design, |new| {
            new.slo = current.or(Some(slo));
        }));
    }

    let has_other_thresholds = design.slo.is_none() && !case.thresholds.is_empty();
    let mut controls = vec![Control {
        label: "SLO",
        input: Input::Select { choices },
        disabled: has_other_thresholds.then_some(IN_THE_FILE),
    }];
    if let Some(slo) = &design.slo {
        let input = Input::Text {
            value: slo.limit.clone(),
            placeholder: String::new(),
            target: Target::SloLimit,
        };
        controls.push(Control::new("Must be below", input));
    }
    controls
}

fn solve_buttons(design: &Design, case: &Case) -> Vec<Control> {
    let button = |label, field| Control::new(label, Input::Solve { field });

    let mut buttons = Vec::new();
    if allows(case, Adjustable::Ttl) {
        buttons.push(button("Find the longest TTL", Field::Ttl));
    }
    let has_queues = design.effective.contains_key(&Field::Concurrency);
    if has_queues && design.is_shardable && !is_hosted(case) {
        buttons.push(button("Find the fewest machines", Field::Machines));
    }
    buttons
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
