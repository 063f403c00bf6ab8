//! Defines the scenario builder's form controls and how each choice changes the `Design`.

use std::mem::discriminant;

use itertools::Itertools;
use serde::Serialize;

use edgelag_model::case::{AdjustableSetting, Case};
use edgelag_model::topology::{Location, find_location};
use edgelag_scenario::presets;

use super::cities;
use super::design::{Design, Fault, Policy, has_purge};
use super::field::{Field, display};
use super::slo::Slo;
use crate::playground::error::RequestError;

/// Replica locations to use when the user switches from a preset to a generic replication policy.
const DEFAULT_REPLICAS: [&str; 3] = ["IAD", "FRA", "SIN"];

const EDIT_FILE_HINT: &str = "Edit the scenario file to change this.";

/// A form control, rendered by `pages/play/controls.js`.
#[derive(Debug, Serialize)]
pub(crate) struct Control {
    /// The display label, which doubles as the control's ID.
    pub(super) label: &'static str,
    #[serde(flatten)]
    input: Input,
    /// The reason the control is disabled, or `None` if it's enabled.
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
        /// Describes the default value used when the text box is empty.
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

/// The value that a text box is bound to.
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
    /// The design that this choice produces, or the reason it isn't allowed.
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

    /// Returns the field to solve for, or `None` if this control isn't a solve button.
    pub(super) fn solve_target(&self) -> Option<Field> {
        match self.input {
            Input::Solve { field } => Some(field),
            _ => None,
        }
    }

    /// Returns a copy of `design` with the user's input applied. `choice` is the selected option's
    /// label or a text box's contents.
    pub(super) fn choose(&self, choice: &str, design: &Design) -> Result<Design, RequestError> {
        let reject = |reason: &str| RequestError::Impossible(reason.to_owned());
        if let Some(reason) = self.disabled {
            return Err(reject(reason));
        }

        match &self.input {
            Input::Radio { choices } | Input::Checkbox { choices } | Input::Select { choices } => {
                let selection = choices.iter().find(|option| option.label == choice);
                let selection =
                    selection.ok_or_else(|| reject("That choice is not available here."))?;
                selection.outcome.clone().map_err(reject)
            }
            Input::Text { target, .. } => {
                let (mut design, text) = (design.clone(), choice.trim());
                match *target {
                    Target::Field(field) => design.set_field(field, text),
                    Target::SloLimit => design.slo = design.slo.map(|slo| slo.with_limit(text)),
                }
                Ok(design)
            }
            Input::Solve { .. } => Err(reject("This button has no choices.")),
        }
    }
}

impl Choice {
    /// Creates a choice that applies `change` to `design`, and marks it selected if the change is a
    /// no-op.
    fn new(label: &str, design: &Design, change: impl FnOnce(&mut Design)) -> Choice {
        let mut new_design = design.clone();
        change(&mut new_design);
        Choice {
            label: label.to_owned(),
            hint: None,
            is_selected: new_design == *design,
            outcome: Ok(new_design),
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
            .then_some(EDIT_FILE_HINT)
    };

    let input = location_checkboxes(case, &design.replicas, |locations| {
        design.clone().with_replicas(locations)
    });
    Control {
        label: "Replicas",
        input,
        disabled,
    }
}

fn clients(design: &Design, case: &Case) -> Control {
    let input = location_checkboxes(
        case,
        design.clients.as_deref().unwrap_or_default(),
        |locations| {
            let mut new_design = design.clone();
            new_design.clients = Some(locations);
            new_design
        },
    );
    Control {
        label: "Clients",
        input,
        disabled: design.clients.is_none().then_some(EDIT_FILE_HINT),
    }
}

/// Builds a checkbox for each city that the builder offers, plus any other location in `selected`.
/// `apply` returns the design for a new selection.
fn location_checkboxes(
    case: &Case,
    selected: &[String],
    apply: impl Fn(Vec<String>) -> Design,
) -> Input {
    let cities = cities().into_iter().map(|city| (city.name, city.label));
    let others = selected.iter().map(|name| (name.clone(), name.clone()));

    let mut choices = Vec::new();
    for (name, fallback) in cities.chain(others).unique_by(|(name, _)| name.clone()) {
        let is_selected = selected.contains(&name);
        let mut new_selection = selected
            .iter()
            .filter(|&other| *other != name)
            .cloned()
            .collect_vec();
        new_selection.extend((!is_selected).then(|| name.clone()));

        let location = case.locations.iter().find(|location| location.name == name);
        choices.push(Choice {
            label: location.map_or(fallback, |location| location.label.clone()),
            hint: None,
            is_selected,
            outcome: if new_selection.is_empty() {
                Err("Add another location before you remove the last one.")
            } else {
                Ok(apply(new_selection))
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
    let options = [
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

    let choices = options.map(|(label, hint, policy)| Choice {
        hint: Some(hint),
        ..Choice::new(label, design, |new| {
            if discriminant(&new.policy) != discriminant(&policy) {
                new.policy = policy;
                new.replicas.clone_from(&replicas);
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
    let choice = |label: &str, policy| Choice::new(label, design, |new| new.policy = policy);
    let leader_control = |label, policy: fn(String) -> Policy| {
        let replicas = design
            .replicas
            .iter()
            .filter_map(|name| find_location(&case.locations, name));
        let locations = replicas.map(|at| &case.locations[at]);
        let choices = locations
            .map(|location| choice(&location.label, policy(location.name.clone())))
            .collect();
        Control::new(label, Input::Select { choices })
    };
    let namespace = &case.namespaces[0];
    let quorum_control = |label, policy: &dyn Fn(u16) -> Policy| {
        let quorum_sizes = 1..=namespace.policy.copies_per_key(&namespace.placement);
        let choices = quorum_sizes
            .map(|size| choice(&size.to_string(), policy(size)))
            .collect();
        Control::new(label, Input::Radio { choices })
    };

    match design.policy {
        Policy::Primary { .. } => vec![leader_control("Primary location", |at| Policy::Primary {
            at,
        })],
        Policy::Consensus { .. } => vec![leader_control("Initial leader", |leader| {
            Policy::Consensus { leader }
        })],
        Policy::Quorum { r, w } => vec![
            quorum_control("Read quorum (R)", &|r| Policy::Quorum { r, w }),
            quorum_control("Write quorum (W)", &|w| Policy::Quorum { r, w }),
        ],
        Policy::MultiPrimary | Policy::Preset(_) | Policy::Other => Vec::new(),
    }
}

fn preset_list(design: &Design) -> Control {
    let sorted_presets = presets()
        .iter()
        .sorted_by_key(|preset| preset.title.to_lowercase());
    let choices = sorted_presets.map(|preset| {
        Choice::new(preset.title, design, |new| {
            new.policy = Policy::Preset(preset.name);
        })
    });
    Control::new(
        "Or a preset",
        Input::Select {
            choices: choices.collect(),
        },
    )
}

/// Returns true if the store is a managed service, whose vendor restricts which settings can
/// change.
pub(super) fn is_hosted(case: &Case) -> bool {
    case.namespaces[0].adjustable().is_some()
}

fn allows(case: &Case, setting: AdjustableSetting) -> bool {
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
        value: value.map_or_default(display),
        placeholder,
        target: Target::Field(field),
    };
    Control::new(field.label(), input)
}

fn cache(design: &Design, case: &Case) -> Vec<Control> {
    let namespace = &case.namespaces[0];
    let mut controls = Vec::new();
    if allows(case, AdjustableSetting::Ttl) {
        controls.push(text_box(Field::Ttl, design, case));
    }

    if namespace.edge.is_some() && allows(case, AdjustableSetting::Purge) {
        let choice = |label, purges| Choice {
            is_selected: purges == has_purge(namespace),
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

    let dependent_box = |field, prerequisite, reason| Control {
        disabled: (!design.effective.contains_key(&prerequisite)).then_some(reason),
        ..text_box(field, design, case)
    };
    let mut controls = vec![
        text_box(Field::Service, design, case),
        dependent_box(Field::Concurrency, Field::Service, "needs a service time"),
    ];
    if design.is_shardable {
        controls.push(dependent_box(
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
        disabled: has_other_thresholds.then_some(EDIT_FILE_HINT),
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
    if allows(case, AdjustableSetting::Ttl) {
        buttons.push(button("Find the longest TTL", Field::Ttl));
    }
    let has_queues = design.effective.contains_key(&Field::Concurrency);
    if has_queues && design.is_shardable && !is_hosted(case) {
        buttons.push(button("Find the fewest machines", Field::Machines));
    }
    buttons
}

fn faults(design: &Design, case: &Case) -> Control {
    let mut choices = vec![Choice::new("None", design, |new| new.fault = None)];
    for fault in Fault::all(case) {
        choices.push(Choice::new(&fault.label, design, |new| {
            new.fault = Some(fault.clone());
        }));
    }

    let has_other_faults = case.faults.len() > usize::from(design.fault.is_some());
    Control {
        label: "Fault",
        input: Input::Select { choices },
        disabled: has_other_faults.then_some(EDIT_FILE_HINT),
    }
}
