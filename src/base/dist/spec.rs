//! Parses the distribution syntax used in scenario files.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{F64Deserializer, I64Deserializer, MapAccessDeserializer, StrDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use super::percentiles::{PercentileKey, Percentiles, Quantile};
use super::sampler::Dist;
use crate::peeked_map::PeekedMap;
use crate::{InputError, Probability, Quantity};

/// A distribution of durations or sizes, sampled independently for each message, request, or value.
/// You can also give percentiles, as in `{ p50 = …, p99 = … }`, plus `mean` if you know it.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[serde(bound(deserialize = "Q: Quantity + Deserialize<'de>"))]
pub enum DistSpec<Q> {
    /// A constant value.
    Constant(Q),
    /// Uniform between `min` and `max`.
    Uniform {
        /// Minimum.
        min: Q,
        /// Maximum; at least `min`.
        max: Q,
    },
    /// Exponential.
    Exponential {
        /// Mean.
        mean: Q,
    },
    /// Normal, truncated at 0 by redrawing negative samples.
    Normal {
        /// Mean before truncation.
        mean: Q,
        /// Standard deviation before truncation.
        sd: Q,
    },
    /// Log-normal.
    Lognormal {
        /// Median.
        median: Q,
        /// Standard deviation of the natural logarithm; 0 to 10.
        sigma: f64,
    },
    /// Gamma.
    Gamma {
        /// Shape, 0.000001 to 1,000,000. An integer gives an Erlang distribution.
        shape: f64,
        /// Mean.
        mean: Q,
    },
    /// Weibull.
    Weibull {
        /// Shape, 0.000001 to 1,000,000.
        shape: f64,
        /// Scale.
        scale: Q,
    },
    /// Pareto: P(X > x) = (min / x)^shape for x ≥ `min`.
    Pareto {
        /// Minimum.
        min: Q,
        /// Shape, 0.000001 to 1,000,000. The mean is infinite for shapes up to 1.
        shape: f64,
    },
    /// Another distribution plus a constant.
    Shifted {
        /// The constant to add.
        by: Q,
        /// The distribution to shift.
        rest: Box<Dist<Q>>,
    },
    /// A weighted mixture. Each sample comes from one component, chosen in proportion to its
    /// weight.
    Mixture(Vec<WeightedSpec<Q>>),
    /// Empirical distribution, interpolated linearly between the given quantiles.
    Quantiles(Vec<QuantileSpec<Q>>),
}

impl<Q> Dist<Q> {
    /// Returns `true` if `key` names a distribution family, a percentile, or `mean`, which marks
    /// the enclosing table as a distribution.
    pub fn is_dist_key(key: &str) -> bool {
        const FAMILIES: [&str; 11] = [
            "constant",
            "uniform",
            "exponential",
            "normal",
            "lognormal",
            "gamma",
            "weibull",
            "pareto",
            "shifted",
            "mixture",
            "quantiles",
        ];
        FAMILIES.contains(&key) || PercentileKey::parse(key).is_some()
    }
}

/// One component of a mixture distribution.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    bound(deserialize = "Q: Quantity + Deserialize<'de>")
)]
pub struct WeightedSpec<Q> {
    /// Relative weight, 0.000001 to 1,000,000. Weights don't have to sum to 1.
    pub weight: f64,
    /// The component's distribution.
    pub of: Dist<Q>,
}

/// One quantile of an empirical distribution.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuantileSpec<Q> {
    /// Fraction of samples at or below `value`, 0 to 1. The list must start at 0 and end at 1.
    pub at: Probability,
    /// Value at this quantile.
    pub value: Q,
}

/// Deserializes a constant, a percentile table, or a [`DistSpec`].
struct DistVisitor<Q>(PhantomData<Q>);

impl<'de, Q: Quantity + Deserialize<'de>> Visitor<'de> for DistVisitor<Q> {
    type Value = Dist<Q>;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a quantity or a distribution such as { exponential = { mean = … } }")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Dist<Q>, E> {
        Q::deserialize(StrDeserializer::new(text)).map(Dist::constant)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Dist<Q>, E> {
        Q::deserialize(I64Deserializer::new(number)).map(Dist::constant)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Dist<Q>, E> {
        Q::deserialize(F64Deserializer::new(number)).map(Dist::constant)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Dist<Q>, A::Error> {
        let mut map = PeekedMap::new(map)?;
        if map
            .first_key()
            .is_some_and(|key| PercentileKey::parse(key).is_some())
        {
            return parse_percentiles(map);
        }

        let spec = DistSpec::deserialize(MapAccessDeserializer::new(&mut map))?;
        if let Some(second_key) = map.next_key::<String>()? {
            return Err(A::Error::custom(format!(
                "more than one distribution: `{second_key}`"
            )));
        }
        Dist::new(spec).map_err(A::Error::custom)
    }
}

/// Parses a percentile table such as `{ p50 = "12ms", p99 = "80ms" }`.
fn parse_percentiles<'de, Q, A>(mut map: A) -> Result<Dist<Q>, A::Error>
where
    Q: Quantity + Deserialize<'de>,
    A: MapAccess<'de>,
{
    let mut quantiles = Vec::new();
    let mut mean = None;
    while let Some(name) = map.next_key::<String>()? {
        let Some(key) = PercentileKey::parse(&name) else {
            let error = InputError::new(format!("`{name}` is not a percentile"))
                .help("use `p50`, `\"p99.9\"` or `mean`");
            return Err(A::Error::custom(error));
        };

        let value = map.next_value::<Q>()?.to_base();
        match key {
            PercentileKey::At(q) => quantiles.push(Quantile { q, value }),
            PercentileKey::Mean => mean = Some(value),
        }
    }

    let percentiles = Percentiles::new(quantiles, mean).map_err(A::Error::custom)?;
    Ok(Dist::from_percentiles(percentiles))
}

impl<'de, Q: Quantity + Deserialize<'de>> Deserialize<'de> for Dist<Q> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Dist<Q>, D::Error> {
        deserializer.deserialize_any(DistVisitor(PhantomData))
    }
}

impl<Q: JsonSchema> JsonSchema for Dist<Q> {
    fn schema_name() -> Cow<'static, str> {
        format!("DistributionOf{}", Q::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let constant = generator.subschema_for::<Q>();
        let shape = generator.subschema_for::<DistSpec<Q>>();
        let percentiles = json_schema!({
            "description": "Percentiles such as `{ p50 = …, p99 = … }`, and `mean` if it is known.",
            "type": "object",
            "patternProperties": { r"^(p[0-9]+(\.[0-9]+)?|mean)$": constant },
            "additionalProperties": false,
            "minProperties": 2,
        });
        json_schema!({ "anyOf": [constant, shape, percentiles] })
    }
}
