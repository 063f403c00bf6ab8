//! Parses dates in the format of RFC 3339, such as `2024-05-01T00:00:01.250Z`.

/// Nanoseconds since 1970. A space may replace the `T`; without an offset, the time is UTC.
pub fn date_time(text: &[u8]) -> Option<u64> {
    let number = |from: usize, to: usize| {
        let digits = text.get(from..to)?;
        digits.iter().try_fold(0i64, |number, &digit| {
            digit
                .is_ascii_digit()
                .then(|| number * 10 + i64::from(digit - b'0'))
        })
    };
    let separators: [(usize, &[u8]); 5] =
        [(4, b"-"), (7, b"-"), (10, b"Tt "), (13, b":"), (16, b":")];
    if !separators
        .iter()
        .all(|(at, separators)| text.get(*at).is_some_and(|byte| separators.contains(byte)))
    {
        return None;
    }
    let (year, month, day) = (number(0, 4)?, number(5, 7)?, number(8, 10)?);
    let (hour, minute, second) = (number(11, 13)?, number(14, 16)?, number(17, 19)?);
    let is_valid = (1..=12).contains(&month)
        && (1..=days_of(year, month)).contains(&day)
        && hour < 24
        && minute < 60
        && second <= 60;
    if !is_valid {
        return None;
    }
    let (nanos, zone) = fraction(&text[19..])?;
    let seconds =
        days_until(year, month, day) * 86_400 + hour * 3_600 + minute * 60 + second - offset(zone)?;
    u64::try_from(seconds)
        .ok()?
        .checked_mul(1_000_000_000)?
        .checked_add(nanos)
}

/// The nanoseconds after the decimal point, if there is one, and the remaining text.
fn fraction(text: &[u8]) -> Option<(u64, &[u8])> {
    let Some(digits) = text.strip_prefix(b".") else {
        return Some((0, text));
    };
    let length = digits
        .iter()
        .position(|digit| !digit.is_ascii_digit())
        .unwrap_or(digits.len());
    let (digits, zone) = digits.split_at(length);
    let nine_digits = digits
        .iter()
        .copied()
        .chain(std::iter::repeat(b'0'))
        .take(9);
    (length > 0).then(|| {
        (
            nine_digits.fold(0, |nanos, digit| nanos * 10 + u64::from(digit - b'0')),
            zone,
        )
    })
}

/// The offset of a time zone from UTC, in seconds.
fn offset(zone: &[u8]) -> Option<i64> {
    match zone {
        b"" | b"Z" | b"z" => Some(0),
        [sign @ (b'+' | b'-'), h1, h2, b':', m1, m2] => {
            let two_digits = |a: &u8, b: &u8| {
                (a.is_ascii_digit() && b.is_ascii_digit())
                    .then(|| i64::from(a - b'0') * 10 + i64::from(b - b'0'))
            };
            let (hours, minutes) = (two_digits(h1, h2)?, two_digits(m1, m2)?);
            let seconds = hours * 3_600 + minutes * 60;
            (hours < 24 && minutes < 60).then_some(if *sign == b'+' { seconds } else { -seconds })
        }
        _ => None,
    }
}

fn is_leap(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

fn days_of(year: i64, month: i64) -> i64 {
    match month {
        2 => 28 + i64::from(is_leap(year)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Days from 1970-01-01 to a day of the Gregorian calendar.
fn days_until(year: i64, month: i64, day: i64) -> i64 {
    let previous = year - 1;
    let leap_days = previous / 4 - previous / 100 + previous / 400;
    // Until 1969 there were 477 leap days.
    let years = (year - 1970) * 365 + leap_days - 477;
    years + (1..month).map(|month| days_of(year, month)).sum::<i64>() + day - 1
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Expected seconds from `date --date=… +%s` of GNU coreutils.
    #[test]
    fn dates_are_read() {
        for (text, nanos) in [
            ("1970-01-01T00:00:00Z", 0),
            ("2024-05-01T00:00:00Z", 1_714_521_600_000_000_000),
            ("2024-05-01T00:00:01.250Z", 1_714_521_601_250_000_000),
            ("2024-05-01 02:00:02+02:00", 1_714_521_602_000_000_000),
            (
                "2024-02-29t23:59:59.1234567891-00:30",
                1_709_252_999_123_456_789,
            ),
            ("2000-03-01T00:00:00", 951_868_800_000_000_000),
        ] {
            assert_eq!(date_time(text.as_bytes()), Some(nanos), "{text}");
        }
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
        ] {
            assert_eq!(date_time(text.as_bytes()), None, "{text}");
        }
    }
}
