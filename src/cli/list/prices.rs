//! Prints the built-in price lists for `edgelag list prices`.

use edgelag_model::price::{PriceList, price_lists};
use edgelag_scenario::text::suggestion;

use crate::failure::CliError;
use crate::output::{print, print_scenario};

const HOW_TO_USE: &str = "\
Print one: edgelag list prices NAME
Use one:   [namespace.NAME] price.list = \"LIST\"
";

pub(super) fn list() -> Result<(), CliError> {
    let width = price_lists().keys().map(String::len).max().unwrap_or(0);

    let mut text = String::new();
    for (name, PriceList { about, date, .. }) in price_lists() {
        text.push_str(&format!("{name:width$}  {about} ({date})\n"));
    }
    print(&format!("{text}\n{HOW_TO_USE}"))
}

/// Prints a price list verbatim, including its source and date.
pub(super) fn show(name: &str) -> Result<(), CliError> {
    let Some(text) = PriceList::text(name) else {
        let names: Vec<&str> = price_lists().keys().map(String::as_str).collect();
        return Err(
            CliError::user(format!("unknown price list `{}`", name.escape_debug()))
                .with_help(suggestion(name, &names, "price lists")),
        );
    };
    print_scenario(&format!("{}\n", text.trim_end()))
}
