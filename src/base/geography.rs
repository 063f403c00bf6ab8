//! Coordinates on the earth, and the network areas of the world.

use super::InputError;
use super::math::{asin, cos, sin};

/// Mean radius R1 of the WGS 84 ellipsoid, as the IUGG defines it.
const EARTH_RADIUS_KM: f64 = 6371.0088;

/// Coordinates in degrees: latitude in [−90, 90], longitude in [−180, 180].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Coordinates {
    latitude_deg: f64,
    longitude_deg: f64,
}

impl Coordinates {
    /// Creates coordinates; north and east are positive.
    ///
    /// # Errors
    ///
    /// A value is outside its range or not a number.
    pub fn new(latitude_deg: f64, longitude_deg: f64) -> Result<Self, InputError> {
        if !(-90.0..=90.0).contains(&latitude_deg) {
            let message = format!("latitude {latitude_deg} is not between -90 and 90 degrees");
            return Err(InputError::new(message));
        }
        if !(-180.0..=180.0).contains(&longitude_deg) {
            let message = format!("longitude {longitude_deg} is not between -180 and 180 degrees");
            return Err(InputError::new(message));
        }

        Ok(Self {
            latitude_deg,
            longitude_deg,
        })
    }

    /// Degrees north of the equator, in [−90, 90].
    pub fn latitude_deg(self) -> f64 {
        self.latitude_deg
    }

    /// Degrees east of Greenwich, in [−180, 180].
    pub fn longitude_deg(self) -> f64 {
        self.longitude_deg
    }
}

/// Length of the shorter great-circle arc between two points, in kilometers: [0, 20 016].
///
/// Uses the haversine formula: exact to a millimeter, except within a few kilometers of the
/// antipode, where rounding costs up to a meter. The result differs from the ellipsoid by at most
/// 0.6%.
pub fn great_circle_km(a: Coordinates, b: Coordinates) -> f64 {
    let north = haversine(b.latitude_deg - a.latitude_deg);
    let east = haversine(b.longitude_deg - a.longitude_deg);
    let cosines = cos(a.latitude_deg.to_radians()) * cos(b.latitude_deg.to_radians());

    // Rounding can lift the haversine of antipodes above 1, where the arcsine is undefined.
    let arc_haversine = (north + cosines * east).min(1.0);
    2.0 * EARTH_RADIUS_KM * asin(arc_haversine.sqrt())
}

/// sin²(θ / 2).
fn haversine(degrees: f64) -> f64 {
    let sine = sin((degrees / 2.0).to_radians());
    sine * sine
}

crate::named! {
    /// A part of the world inside which packets take direct paths. Cables define the areas, not
    /// continents: Europe includes North Africa, the Caucasus and Central Asia; North America
    /// includes the Caribbean.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Area {
        /// `NA`: Greenland to Panama, with the Caribbean and Hawaii.
        NorthAmerica = "North America",
        /// `EU`: Iceland to Siberia, with North Africa, Turkey, the Caucasus and Central Asia.
        Europe = "Europe",
        /// `LV`: Israel, Jordan, Lebanon, Palestine, Syria.
        Levant = "Levant",
        /// `RS`: the landing points between Suez and the Gulf.
        RedSea = "Red Sea",
        /// `ME`: the Arabian peninsula, Iraq, Iran.
        MiddleEast = "Middle East",
        /// `IN`: India and its neighbors, with Afghanistan.
        SouthAsia = "South Asia",
        /// `AS`: Mongolia to Indonesia, with Guam.
        EastAsia = "East Asia",
        /// `OC`: Australia, New Zealand, the Pacific islands.
        Oceania = "Oceania",
        /// `SA`: Colombia to Patagonia.
        SouthAmerica = "South America",
        /// `AF`: Africa south of the Sahara, with the islands around it.
        Africa = "Africa",
    }
}

impl Area {
    /// The two-letter code in the tables.
    pub(crate) fn code(self) -> &'static str {
        match self {
            Self::NorthAmerica => "NA",
            Self::Europe => "EU",
            Self::Levant => "LV",
            Self::RedSea => "RS",
            Self::MiddleEast => "ME",
            Self::SouthAsia => "IN",
            Self::EastAsia => "AS",
            Self::Oceania => "OC",
            Self::SouthAmerica => "SA",
            Self::Africa => "AF",
        }
    }

    /// The area with this code.
    pub fn from_code(code: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|area| area.code() == code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(latitude_deg: f64, longitude_deg: f64) -> Coordinates {
        Coordinates::new(latitude_deg, longitude_deg).expect("on the globe")
    }

    fn assert_distance(a: Coordinates, b: Coordinates, expected_km: f64) {
        let km = great_circle_km(a, b);
        assert!(
            (km - expected_km).abs() <= 1e-3,
            "{km} km is not within a meter of {expected_km} km"
        );
    }

    /// A quarter and a half of the circumference, π/2 · R and π · R, and one degree, π/180 · R,
    /// with R = 6371.0088; computed by hand.
    #[test]
    fn distances_match_known_arcs() {
        assert_distance(at(0.0, 0.0), at(0.0, 90.0), 10_007.557);
        assert_distance(at(0.0, 10.0), at(90.0, -123.0), 10_007.557);
        assert_distance(at(0.0, 179.5), at(0.0, -179.5), 111.195);
        assert_distance(at(-90.0, 0.0), at(90.0, 77.0), 20_015.115);
        assert_distance(at(47.3, 8.5), at(-47.3, -171.5), 20_015.115);
    }

    /// Ranges from the definition of latitude and longitude, both ends included.
    #[test]
    fn rejects_out_of_range_coordinates() {
        assert!(Coordinates::new(-90.0, 180.0).is_ok());

        let too_far_north = Coordinates::new(90.1, 0.0).unwrap_err();
        assert!(too_far_north.message.starts_with("latitude 90.1 "));

        let too_far_west = Coordinates::new(0.0, -180.5).unwrap_err();
        assert!(too_far_west.message.starts_with("longitude -180.5 "));

        assert!(Coordinates::new(f64::NAN, 0.0).is_err());
        assert!(Coordinates::new(0.0, f64::INFINITY).is_err());
    }
}
