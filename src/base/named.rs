//! A macro for enums that need display names in tables and messages.

/// Defines an enum from `Variant = "display name"` pairs, along with an `ALL` array and a `name`
/// method. Both are `const`, so `ALL.len()` works as an array length.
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
            /// All variants in declaration order, which is also how tables list them.
            $vis const ALL: [$Enum; [$($name,)*].len()] = [$($Enum::$Variant,)*];

            /// Returns the display name used in tables and messages.
            $vis const fn name(self) -> &'static str {
                match self {
                    $($Enum::$Variant => $name,)*
                }
            }
        }
    };
}
