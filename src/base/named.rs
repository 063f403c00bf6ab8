//! Enums whose variants have a name in tables and messages.

/// Declares an enum in which each variant is followed by `= "its name"`, with the list `ALL` and
/// the method `name`. Both are usable in constants, so `ALL.len()` can be the length of an array.
///
/// ```
/// edgelag_base::named! {
///     #[derive(Clone, Copy)]
///     pub enum Light {
///         Red = "red",
///         Green = "green",
///     }
/// }
///
/// assert_eq!(Light::ALL.map(Light::name), ["red", "green"]);
/// ```
#[macro_export]
macro_rules! named {
    (
        $(#[$enum_attribute:meta])*
        $vis:vis enum $Enum:ident {
            $(
                $(#[$variant_attribute:meta])*
                $Variant:ident = $name:expr,
            )*
        }
    ) => {
        $(#[$enum_attribute])*
        $vis enum $Enum {
            $(
                $(#[$variant_attribute])*
                $Variant,
            )*
        }

        impl $Enum {
            /// All variants, in the order of tables.
            $vis const ALL: [$Enum; [$($name,)*].len()] = [$($Enum::$Variant,)*];

            /// The name in tables and messages.
            $vis const fn name(self) -> &'static str {
                match self {
                    $($Enum::$Variant => $name,)*
                }
            }
        }
    };
}
