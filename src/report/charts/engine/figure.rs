//! The content of a figure, independent of its layout.

/// A figure: a heading, panels from top to bottom, and a footnote.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Figure {
    /// The title, in bold.
    pub title: String,
    /// A grey line below the title; may be empty.
    pub subtitle: String,
    /// The footnote: number of trials, kind of interval.
    pub note: String,
    /// Adjacent line panels with equal x axes share one axis.
    pub panels: Vec<Panel>,
}

/// A plot with its axes.
#[derive(Clone, Debug, PartialEq)]
pub enum Panel {
    /// Curves over a common x axis.
    Lines(Lines),
    /// A horizontal dot plot.
    Dots(Dots),
    /// Named points.
    Scatter(Scatter),
    /// A table with shaded cells.
    Heat(Heat),
    /// A map.
    World(WorldMap),
}

/// The colour of a line or a dot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tint {
    /// The colour of a system, below [`Tint::SYSTEMS`]. A system has the same one in all charts of
    /// a report.
    System(usize),
    /// Light grey, for systems without a colour of their own.
    Other,
    /// Dark grey, for what belongs to no system.
    Neutral,
}

impl Tint {
    /// The number of systems with a colour of their own; more would be hard to distinguish.
    pub const SYSTEMS: usize = 7;
}

/// Curves over a common x axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Lines {
    /// The horizontal axis.
    pub x: Axis,
    /// The vertical axis.
    pub y: Axis,
    /// The curves. Earlier ones are drawn over later ones.
    pub series: Vec<Series>,
    /// Shaded periods behind the curves, ordered by start. Only the first of several panels with a
    /// shared x axis names them.
    pub shaded_periods: Vec<ShadedPeriod>,
    /// Horizontal reference lines.
    pub reference_lines: Vec<ReferenceLine>,
    /// Names of single points, written if there is room.
    pub names: Vec<PointName>,
}

/// The name of a point.
#[derive(Clone, Debug, PartialEq)]
pub struct PointName {
    /// (x, y).
    pub at: (f64, f64),
    /// The name.
    pub name: String,
    /// Whether it is written near the point, and not only shown at the pointer.
    pub is_written: bool,
}

/// A reference line at a value of the y axis, such as the bound of a goal.
#[derive(Clone, Debug, PartialEq)]
pub struct ReferenceLine {
    /// The value.
    pub at: f64,
    /// The label, drawn if there is room.
    pub name: String,
}

/// A shaded period of the x axis, such as a fault.
#[derive(Clone, Debug, PartialEq)]
pub struct ShadedPeriod {
    /// Start.
    pub from: f64,
    /// End; may lie beyond the axis.
    pub to: f64,
    /// The label, drawn at the top if there is room.
    pub name: String,
    /// The kind of shading.
    pub shade: Shade,
}

/// The shading of a period.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Shade {
    /// Light: warm-up, which is not measured.
    WarmUp,
    /// A fault; darker for higher values from 0 to 1.
    Fault(f64),
}

/// An axis: label, scale, unit and range.
#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    /// Title, without the unit; tick labels include it.
    pub label: String,
    /// How values map to positions.
    pub scale: Scale,
    /// How values are formatted.
    pub unit: Unit,
    /// Smallest and largest value shown; fitted to the data if absent.
    pub range: Option<(f64, f64)>,
}

/// How values map to positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    /// Equal differences have equal distances.
    Linear,
    /// Equal ratios have equal distances. Values of zero or less are drawn at the lower end, at a
    /// tick marked `0`.
    Log,
    /// −log10(1 − p) of a share p: 0 %, 90 %, 99 % and 99.9 % have equal distances. Values of one
    /// or more are drawn at the upper end, at a tick marked `100 %`.
    Nines,
}

/// How values are formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Seconds, shown as 100 µs, 1 ms, 10 s, 1 min, 1 h.
    Seconds,
    /// A fraction of one, shown in per cent.
    Share,
    /// A whole number.
    Count,
    /// Any number.
    Number,
}

/// A curve or a point cloud. Values that are not finite are skipped.
#[derive(Clone, Debug, PartialEq)]
pub struct Series {
    /// The label beside the curve.
    pub name: String,
    /// (x, y), in drawing order.
    pub points: Vec<(f64, f64)>,
    /// (x, low, high), an interval around the curve; may be empty.
    pub band: Vec<(f64, f64, f64)>,
    /// How the points are connected.
    pub shape: Shape,
    /// The colour.
    pub tint: Tint,
}

/// How the points of a [`Series`] are connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// With straight lines.
    Line,
    /// Each value holds until the next point.
    Step,
    /// Not connected.
    Points,
    /// Not connected, drawn as crosses.
    Crosses,
    /// Not connected, drawn as rings.
    Rings,
}

/// A horizontal dot plot with one row per label. Rows beyond [`Dots::ROWS`] are omitted; the
/// footnote gives their number.
#[derive(Clone, Debug, PartialEq)]
pub struct Dots {
    /// The horizontal axis.
    pub value: Axis,
    /// The order of the rows.
    pub order: Order,
    /// Whether to include zero and mark it with a line, as for differences.
    pub with_zero: bool,
    /// The groups, one shape each. Dots with equal labels share a row.
    pub groups: Vec<DotGroup>,
}

impl Dots {
    /// The most rows that fit a page.
    pub const ROWS: usize = 40;
}

/// The order of rows: the worst values come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// For metrics such as latency or the share of stale reads.
    HighestFirst,
    /// For metrics such as the hit ratio.
    LowestFirst,
    /// In the given order.
    AsGiven,
}

/// The dots of one shape.
#[derive(Clone, Debug, PartialEq)]
pub struct DotGroup {
    /// The name in the legend, which is drawn for several groups.
    pub name: String,
    /// One dot per label.
    pub rows: Vec<Dot>,
}

/// One estimate.
#[derive(Clone, Debug, PartialEq)]
pub struct Dot {
    /// The label of the row.
    pub label: String,
    /// The value at the dot.
    pub value: f64,
    /// The interval, drawn as a line through the dot.
    pub interval: Option<(f64, f64)>,
    /// The colour.
    pub tint: Tint,
}

/// Named points.
#[derive(Clone, Debug, PartialEq)]
pub struct Scatter {
    /// The horizontal axis.
    pub x: Axis,
    /// The vertical axis.
    pub y: Axis,
    /// The points. Earlier ones get their names first.
    pub points: Vec<ScatterPoint>,
    /// The beginning of the label that all points with y = 0 share, such as `0 % stale`.
    pub zero_label: String,
}

/// A named point.
#[derive(Clone, Debug, PartialEq)]
pub struct ScatterPoint {
    /// The name beside the point.
    pub name: String,
    /// The name in the shared label of several points with y = 0, where it may include the value of
    /// x.
    pub name_in_list: String,
    /// (x, y).
    pub at: (f64, f64),
    /// The intervals of x and y, drawn for points of the front.
    pub intervals: [Option<(f64, f64)>; 2],
    /// How the point is drawn.
    pub role: PointRole,
    /// The colour.
    pub tint: Tint,
}

/// How a [`ScatterPoint`] is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PointRole {
    /// Large, joined by steps to the others with this role.
    Front,
    /// Small.
    Other,
    /// As a ring: its values are not comparable.
    Incomparable,
}

/// A table with shaded cells.
#[derive(Clone, Debug, PartialEq)]
pub struct Heat {
    /// The meaning of the lightest and the darkest shade.
    pub scale: [String; 2],
    /// The headings. Columns that do not fit are omitted, the last ones first; the footnote gives
    /// their number.
    pub columns: Vec<String>,
    /// The rows.
    pub rows: Vec<HeatRow>,
}

/// A row of a [`Heat`] table.
#[derive(Clone, Debug, PartialEq)]
pub struct HeatRow {
    /// The name.
    pub label: String,
    /// One cell for each column.
    pub cells: Vec<HeatCell>,
}

/// A cell of a [`Heat`] table.
#[derive(Clone, Debug, PartialEq)]
pub struct HeatCell {
    /// The text.
    pub text: String,
    /// From 0, the lightest, to 1, the darkest; `None` without a meaning.
    pub shade: Option<f64>,
}

/// Locations on a map of the world.
#[derive(Clone, Debug, PartialEq)]
pub struct WorldMap {
    /// The locations.
    pub places: Vec<Place>,
}

/// A location on a map.
#[derive(Clone, Debug, PartialEq)]
pub struct Place {
    /// The text beside its dot.
    pub name: String,
    /// Longitude and latitude in degrees.
    pub at: (f64, f64),
    /// The colour of its dot, from 0 (light) to 1.
    pub shade: f64,
    /// Whether it holds a copy of the data.
    pub is_replica: bool,
}
