//! Geographic coordinates, great-circle distances, and network areas.

use super::InputError;
use super::math::{asin, cos, sin};

/// The IUGG mean radius (R1) of the WGS 84 ellipsoid.
const EARTH_RADIUS_KM: f64 = 6371.0088;

/// A point on Earth, with latitude in [−90, 90] and longitude in [−180, 180] degrees.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Coordinates {
    latitude_deg: f64,
    longitude_deg: f64,
}

impl Coordinates {
    /// Creates coordinates from degrees. North and east are positive.
    ///
    /// # Errors
    /// Fails if either value is out of range or NaN.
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

    /// Returns the latitude in degrees north, in [−90, 90].
    pub fn latitude_deg(self) -> f64 {
        self.latitude_deg
    }

    /// Returns the longitude in degrees east, in [−180, 180].
    pub fn longitude_deg(self) -> f64 {
        self.longitude_deg
    }
}

/// Returns the great-circle distance between two points, from 0 to 20,016 km.
///
/// Uses the haversine formula. Rounding error is under a millimeter, rising to a meter within a few
/// kilometers of the antipode. Treating Earth as a sphere rather than an ellipsoid adds up to 0.6%
/// error.
pub fn great_circle_km(a: Coordinates, b: Coordinates) -> f64 {
    let north = haversine(b.latitude_deg - a.latitude_deg);
    let east = haversine(b.longitude_deg - a.longitude_deg);
    let cosines = cos(a.latitude_deg.to_radians()) * cos(b.latitude_deg.to_radians());

    // For antipodal points, rounding can push this above 1 and out of `asin`'s domain.
    let arc_haversine = (north + cosines * east).min(1.0);
    2.0 * EARTH_RADIUS_KM * asin(arc_haversine.sqrt())
}

/// Computes sin²(θ / 2).
fn haversine(degrees: f64) -> f64 {
    let sine = sin((degrees / 2.0).to_radians());
    sine * sine
}

crate::named! {
    /// A geographic area within which packets are routed directly.
    ///
    /// Boundaries follow cable topology rather than continents. For example, Europe includes North
    /// Africa, the Caucasus, and Central Asia, and North America includes the Caribbean.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Area {
        /// `NA`: Greenland to Panama, plus the Caribbean and Hawaii.
        NorthAmerica = "North America",
        /// `EU`: Iceland to Siberia, plus North Africa, Turkey, the Caucasus, and Central Asia.
        Europe = "Europe",
        /// `LV`: Israel, Jordan, Lebanon, Palestine, and Syria.
        Levant = "Levant",
        /// `RS`: cable landing points between Suez and the Gulf.
        RedSea = "Red Sea",
        /// `ME`: the Arabian Peninsula, Iraq, and Iran.
        MiddleEast = "Middle East",
        /// `IN`: India and its neighbors, including Afghanistan.
        SouthAsia = "South Asia",
        /// `AS`: Mongolia to Indonesia, plus Guam.
        EastAsia = "East Asia",
        /// `OC`: Australia, New Zealand, and the Pacific Islands.
        Oceania = "Oceania",
        /// `SA`: Colombia to Patagonia.
        SouthAmerica = "South America",
        /// `AF`: sub-Saharan Africa and nearby islands.
        Africa = "Africa",
    }
}

impl Area {
    /// Returns the two-letter code used in the data tables.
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

    /// Looks up an area by its two-letter code, such as `EU`.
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

    /// Checks distances against arc lengths computed by hand with R = 6371.0088 km: π/2 · R for a
    /// quarter circle, π · R for a half circle, and π/180 · R for one degree.
    #[test]
    fn distances_match_known_arcs() {
        assert_distance(at(0.0, 0.0), at(0.0, 90.0), 10_007.557);
        assert_distance(at(0.0, 10.0), at(90.0, -123.0), 10_007.557);
        assert_distance(at(0.0, 179.5), at(0.0, -179.5), 111.195);
        assert_distance(at(-90.0, 0.0), at(90.0, 77.0), 20_015.115);
        assert_distance(at(47.3, 8.5), at(-47.3, -171.5), 20_015.115);
    }

    /// Checks that coordinates must fall within the standard latitude and longitude ranges,
    /// endpoints included.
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
