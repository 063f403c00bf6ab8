//! `edgelag list prices`.

use std::fmt::Write;

use crate::failure::CliError;
use crate::output::{print, print_scenario};
use edgelag_core::model::price::{PriceList, price_lists};
use edgelag_scenario::text::suggestion;

pub(super) fn list() -> Result<(), CliError> {
    let width = price_lists().keys().map(String::len).max().unwrap_or(0);
    let mut text = String::new();
    for (name, PriceList { about, date, .. }) in price_lists() {
        let _ = writeln!(text, "{name:width$}  {about} ({date})");
    }
    let _ = writeln!(
        text,
        "\nPrint one: edgelag list prices NAME\nUse one:   [namespace.NAME] price.list = \"LIST\""
    );
    print(&text)
}

pub(super) fn show(name: &str) -> Result<(), CliError> {
    let text = PriceList::text(name).ok_or_else(|| {
        let names: Vec<&str> = price_lists().keys().map(String::as_str).collect();
        let help = suggestion(name, &names, "price lists");
        CliError::user(format!(
            "unknown price list `{}`\n  = help: {help}",
            name.escape_debug()
        ))
    })?;
    print_scenario(&format!("{}\n", text.trim_end()))
}
