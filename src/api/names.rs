//! Enums whose variants have a name in tables.

/// Declares an enum with its names.
macro_rules! names {
    ($(#[$about:meta])* $Name:ident { $($(#[$doc:meta])* $variant:ident = $name:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum $Name { $($(#[$doc])* $variant,)* }

        impl $Name {
            /// All of them.
            pub const ALL: &[$Name] = &[$($Name::$variant,)*];

            /// The name in tables.
            pub const fn name(self) -> &'static str {
                match self { $($Name::$variant => $name,)* }
            }
        }
    };
}

names! {
    /// A statistic of a metric.
    Stat {
        /// A share, or a number per second.
        Rate = "rate",
        /// The mean.
        Mean = "mean",
        /// The median.
        P50 = "p50",
        /// The 90th percentile.
        P90 = "p90",
        /// The 95th percentile.
        P95 = "p95",
        /// The 99th percentile.
        P99 = "p99",
        /// The 99.9th percentile.
        P99_9 = "p99.9",
        /// The 99.99th percentile.
        P99_99 = "p99.99",
        /// The maximum.
        Max = "max",
        /// A cost per month of 30 days.
        PerMonth = "per_month",
    }
}
