//! JSON Schemas. With the feature `generate`, this is [schemars](https://docs.rs/schemars).
//! Otherwise it has just the names that edgelag's types use, and generates nothing:
//! `edgelag schema` prints the committed files.

#[cfg(feature = "generate")]
pub use schemars::*;

#[cfg(not(feature = "generate"))]
mod nothing {
    use std::borrow::Cow;

    pub use edgelag_schema_derive::JsonSchema;

    /// A type with a schema.
    pub trait JsonSchema {
        /// Whether its schema stands in place of a reference to it.
        fn inline_schema() -> bool {
            false
        }
        /// Its name in schemas.
        fn schema_name() -> Cow<'static, str>;
        /// Its schema.
        fn json_schema(generator: &mut SchemaGenerator) -> Schema;
    }

    /// A schema.
    pub struct Schema;

    /// Collects the schemas that others refer to.
    pub struct SchemaGenerator;

    impl SchemaGenerator {
        /// A reference to the schema of a type.
        pub fn subschema_for<T>(&mut self) -> Schema {
            Schema
        }
    }

    /// A schema written as JSON.
    #[macro_export]
    macro_rules! json_schema {
        ($($json:tt)*) => {
            $crate::Schema
        };
    }
}

#[cfg(not(feature = "generate"))]
pub use nothing::*;
