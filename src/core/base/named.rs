//! Enums whose variants have a name in tables and messages.

/// Declares an enum in which each variant is followed by `= "its name"`, with the list `ALL` and
/// the method `name`.
#[macro_export]
macro_rules! named {
    ($(#[$about:meta])* $vis:vis enum $Name:ident { $($(#[$doc:meta])* $variant:ident = $name:literal,)* }) => {
        $(#[$about])*
        $vis enum $Name { $($(#[$doc])* $variant,)* }

        impl $Name {
            /// All variants, in the order of tables.
            $vis const ALL: [$Name; [$($name,)*].len()] = [$($Name::$variant,)*];

            /// The name in tables and messages.
            $vis const fn name(self) -> &'static str {
                match self { $($Name::$variant => $name,)* }
            }
        }
    };
}
