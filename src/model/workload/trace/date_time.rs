//! Parses RFC 3339 timestamps, such as `2024-05-01T00:00:01.250Z`.

use std::borrow::Cow;

use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;

/// Parses an RFC 3339 timestamp into nanoseconds since the Unix epoch.
///
/// Accepts a space in place of the `T`, and assumes UTC if there is no offset. Returns `None` if
/// `text` is malformed, before 1970, or too late for a `u64` (the year 2554).
pub fn parse_date_time(text: &[u8]) -> Option<u64> {
    let text = truncate_to_nanoseconds(text);
    let pieces = Pieces::parse(&*text).ok()?;

    let offset = match pieces.to_numeric_offset() {
        Some(offset) => offset,
        // Resolving a name like `[Europe/Berlin]` would require a time zone database.
        None if pieces.time_zone_annotation().is_some() => return None,
        None => Offset::UTC,
    };
    let local_time = pieces.date().to_datetime(pieces.time()?);
    let mut nanos = offset.to_timestamp(local_time).ok()?.as_nanosecond();

    // jiff clamps a leap second (`:60`) to `:59`. Add the second back so that `:60.1` doesn't sort
    // before `:59.9`.
    let after_minutes = text.get("2016-12-31T23:59".len()..);
    if after_minutes.is_some_and(|rest| rest.starts_with(b":60")) {
        nanos += 1_000_000_000;
    }
    u64::try_from(nanos).ok()
}

/// Truncates fractional seconds to nine digits, the most that jiff accepts. RFC 3339 has no limit.
fn truncate_to_nanoseconds(text: &[u8]) -> Cow<'_, [u8]> {
    const MAX_DECIMALS: usize = 9;

    let Some(point) = text.iter().position(|&byte| byte == b'.') else {
        return Cow::Borrowed(text);
    };
    let (prefix, rest) = text.split_at(point + 1);
    let decimals = rest.iter().take_while(|byte| byte.is_ascii_digit()).count();
    if decimals <= MAX_DECIMALS {
        return Cow::Borrowed(text);
    }

    Cow::Owned([prefix, &rest[..MAX_DECIMALS], &rest[decimals..]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks parsed timestamps against values from GNU `date --date=… +%s`. Following POSIX, the
    /// leap second at the end of 2016 maps to the first second of 2017.
    #[test]
    fn parses_valid_timestamps() {
        for (text, nanos) in [
            ("1970-01-01T00:00:00Z", 0),
            ("2024-05-01T00:00:00Z", 1_714_521_600_000_000_000),
            ("2024-05-01T00:00:00z", 1_714_521_600_000_000_000),
            ("2024-05-01T00:00:01.250Z", 1_714_521_601_250_000_000),
            ("2024-05-01 02:00:02+02:00", 1_714_521_602_000_000_000),
            (
                "2024-02-29t23:59:59.1234567891-00:30",
                1_709_252_999_123_456_789,
            ),
            ("2000-03-01T00:00:00", 951_868_800_000_000_000),
            ("2016-12-31T23:59:60.5Z", 1_483_228_800_500_000_000),
        ] {
            assert_eq!(parse_date_time(text.as_bytes()), Some(nanos), "{text}");
        }
    }

    #[test]
    fn rejects_invalid_timestamps() {
        for text in [
            "",
            "2024-05-01",
            "2023-02-29T00:00:00Z",
            "2024-13-01T00:00:00Z",
            "1969-12-31T23:59:59Z",
            "2024-05-01T24:00:00Z",
            "2024-05-01T00:00:00.Z",
            "2024-05-01T00:00:00+2:00",
            "2024-05-01T00:00:00 UTC",
            "9999-05-01T00:00:00Z",
            "2026-01-01 00:00:10:123",
            "2024-05-01T00:00:00[Europe/Berlin]",
        ] {
            assert_eq!(parse_date_time(text.as_bytes()), None, "{text}");
        }
    }
}
