using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Timelines;

/// <summary>Lays out the SVG elements of a timeline.</summary>
internal sealed class Picture
{
    // Dimensions in pixels.
    private const double Width = 1400;
    private const double LeftMargin = 260;
    private const double RightMargin = 20;
    private const double TopMargin = 84;
    private const double LaneHeight = 26;
    private const double BarHeight = 14;
    private const double MinWidth = 1.5;
    private const double BottomMargin = 50;
    private const double LegendEntryWidth = 200;

    private const int MaxNameLength = 20;
    private const int MaxTitleLength = 120;
    private const int AxisIntervals = 5;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    private readonly History _history;
    private readonly Dictionary<Lane, int> _lanes;
    private readonly Dictionary<(string Process, int AttemptId), Lane> _lanesOfLeases;
    private readonly TimeSpan _start;
    private readonly double _scale;

    public Picture(History history, IReadOnlyList<Lane> lanes)
    {
        _history = history;
        _lanes = lanes.Index().ToDictionary(lane => lane.Item, lane => lane.Index);
        _lanesOfLeases = history.Leases.ToDictionary(
            lease => (lease.Request.Process, lease.Request.AttemptId),
            lease => new Lane(lease.Request.Process, lease.Lock));
        _start = history.Events is [var first, ..] ? first.At : TimeSpan.Zero;
        var length = (history.End - _start).TotalMilliseconds;
        _scale = length > 0 ? (Width - LeftMargin - RightMargin) / length : 0;
    }

    private double Bottom => TopMargin + (_lanes.Count * LaneHeight);

    public XElement Draw(string title, IReadOnlyList<Mark> marks, int omitted) =>
        new(
            Svg + "svg",
            new XAttribute("width", FormatNumber(Width)),
            new XAttribute("height", FormatNumber(Bottom + BottomMargin)),
            new XAttribute("font-family", "sans-serif"),
            new XAttribute("font-size", "11"),
            CreateRect("background", "#ffffff", 0, 0, Width, Bottom + BottomMargin),
            CreateText(10, 20, Truncate(title, MaxTitleLength)),
            MarkStyle.All.Select(CreateLegendEntry),
            _history.Events.OfType<Fault>().Take(Timeline.MaxMarks).Select(CreateFaultBand),
            _lanes.Select(lane => CreateText(10, GetY(lane.Value) + 12, $"{Truncate(lane.Key.Process)}  {Truncate(lane.Key.Lock)}")),
            marks.Select(Draw),
            _history.Events.OfType<Lost>().Take(Timeline.MaxMarks).Select(CreateLossMark),
            Enumerable.Range(0, AxisIntervals + 1).Select(CreateAxisLabel),
            omitted > 0 ? CreateText(10, Bottom + 40, $"{omitted} waits and holds are left out") : null);

    private static XElement CreateLegendEntry(MarkStyle style, int index) =>
        new(
            Svg + "g",
            CreateRect("legend", style.Color, 10 + (index * LegendEntryWidth), 40, BarHeight, BarHeight),
            CreateText(30 + (index * LegendEntryWidth), 51, style.Legend));

    private static XElement CreateRect(string kind, string color, double x, double y, double width, double height, string? tooltip = null) =>
        new(
            Svg + "rect",
            new XAttribute("class", kind),
            new XAttribute("fill", color),
            new XAttribute("x", FormatNumber(x)),
            new XAttribute("y", FormatNumber(y)),
            new XAttribute("width", FormatNumber(width)),
            new XAttribute("height", FormatNumber(height)),
            tooltip is null ? null : new XElement(Svg + "title", SanitizeXml(tooltip)));

    private static XElement CreateText(double x, double y, string text) =>
        new(Svg + "text", new XAttribute("x", FormatNumber(x)), new XAttribute("y", FormatNumber(y)), SanitizeXml(text));

    private static double GetY(int lane) => TopMargin + (lane * LaneHeight);

    private static string FormatNumber(double number) => number.ToString("0.##", CultureInfo.InvariantCulture);

    private static string Truncate(string text, int length = MaxNameLength) => text.Length <= length ? text : text[..(length - 1)] + "…";

    // Replaces characters that XML can't represent even when escaped, such as a surrogate whose pair was truncated.
    private static string SanitizeXml(string text) =>
        string.Concat(text.EnumerateRunes().Select(rune => rune.IsBmp && !XmlConvert.IsXmlChar((char)rune.Value) ? "\uFFFD" : rune.ToString()));

    private static string FormatTooltip(IEnumerable<HistoryEvent> events) => string.Join('\n', events.Select(historyEvent => historyEvent.ToString()));

    private XElement Draw(Mark mark)
    {
        var isWait = mark.Style == MarkStyle.Wait || mark.Style == MarkStyle.FailedWait;
        var height = isWait ? BarHeight / 3 : BarHeight;
        var y = GetY(_lanes[mark.Lane]) + ((BarHeight - height) / 2);
        var width = GetWidth(mark.From, mark.Until);
        return CreateRect(mark.Style.Class, mark.Style.Color, GetX(mark.From), y, width, height, FormatTooltip(mark.Events));
    }

    private XElement CreateFaultBand(Fault fault)
    {
        var width = GetWidth(fault.At, fault.Until);
        var band = CreateRect(MarkStyle.Fault.Class, MarkStyle.Fault.Color, GetX(fault.At), TopMargin - 18, width, Bottom - TopMargin + 18, fault.ToString());
        band.Add(new XAttribute("fill-opacity", "0.3"));
        return band;
    }

    private XElement? CreateLossMark(Lost lost)
    {
        var lane = _lanesOfLeases[(lost.Process, lost.AttemptId)];
        if (!_lanes.TryGetValue(lane, out var index))
            return null; // The lane was omitted.

        return CreateRect(MarkStyle.Lost.Class, MarkStyle.Lost.Color, GetX(lost.At), GetY(index) - 2, width: 3, height: BarHeight + 4, lost.ToString());
    }

    private XElement CreateAxisLabel(int index)
    {
        var at = (_history.End - _start) * (index / (double)AxisIntervals);
        return CreateText(GetX(_start + at), Bottom + 20, FormattableString.Invariant($"{at.TotalMilliseconds:0.###} ms"));
    }

    private double GetX(TimeSpan at)
    {
        var length = (_history.End - _start).TotalMilliseconds;
        var offset = Math.Clamp((at - _start).TotalMilliseconds, 0, length);
        return LeftMargin + (offset * _scale);
    }

    private double GetWidth(TimeSpan from, TimeSpan until) => Math.Max(MinWidth, GetX(until) - GetX(from));
}
