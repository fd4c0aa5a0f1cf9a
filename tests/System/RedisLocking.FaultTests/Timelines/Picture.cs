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
    private const double Left = 260;
    private const double Right = 20;
    private const double Top = 84;
    private const double LaneHeight = 26;
    private const double Bar = 14;
    private const double MinWidth = 1.5;

    private const int MaxTextLength = 40;
    private const int MaxTitleLength = 120;
    private const int AxisIntervals = 5;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    private readonly History _history;
    private readonly Dictionary<Lane, int> _lanes;
    private readonly Dictionary<(string Process, int AttemptId), Lane> _lanesOfLeases;
    private readonly TimeSpan _begin;
    private readonly double _scale;

    public Picture(History history, IReadOnlyList<Lane> lanes)
    {
        _history = history;
        _lanes = lanes.Index().ToDictionary(lane => lane.Item, lane => lane.Index);
        _lanesOfLeases = history.Leases.ToDictionary(
            lease => (lease.Request.Process, lease.Request.AttemptId),
            lease => new Lane(lease.Request.Process, lease.Lock));
        _begin = history.Events is [var first, ..] ? first.At : TimeSpan.Zero;
        var length = (history.End - _begin).TotalMilliseconds;
        _scale = length > 0 ? (Width - Left - Right) / length : 0;
    }

    private double Bottom => Top + (_lanes.Count * LaneHeight);

    public XElement Draw(string title, IReadOnlyList<Mark> marks, int omitted) =>
        new(
            Svg + "svg",
            new XAttribute("width", Number(Width)),
            new XAttribute("height", Number(Bottom + 50)),
            new XAttribute("font-family", "sans-serif"),
            new XAttribute("font-size", "11"),
            Rect("background", "#ffffff", 0, 0, Width, Bottom + 50),
            Text(10, 20, Truncate(title, MaxTitleLength)),
            MarkStyle.All.Select(Legend),
            _history.Events.OfType<Fault>().Take(Timeline.MaxMarks).Select(FaultBand),
            _lanes.Select(lane => Text(10, Y(lane.Value) + 12, $"{Truncate(lane.Key.Process)}  {Truncate(lane.Key.Lock)}")),
            marks.Select(Draw),
            _history.Events.OfType<Lost>().Take(Timeline.MaxMarks).Select(LossMark),
            Enumerable.Range(0, AxisIntervals + 1).Select(Tick),
            omitted > 0 ? Text(10, Bottom + 40, $"{omitted} waits and holds are left out") : null);

    private static XElement Legend(MarkStyle style, int index) =>
        new(
            Svg + "g",
            Rect("legend", style.Color, 10 + (index * 200), 40, Bar, Bar),
            Text(30 + (index * 200), 51, style.Legend));

    private static XElement Rect(string kind, string color, double x, double y, double width, double height, string? hint = null) =>
        new(
            Svg + "rect",
            new XAttribute("class", kind),
            new XAttribute("fill", color),
            new XAttribute("x", Number(x)),
            new XAttribute("y", Number(y)),
            new XAttribute("width", Number(width)),
            new XAttribute("height", Number(height)),
            hint is null ? null : new XElement(Svg + "title", SanitizeXml(hint)));

    private static XElement Text(double x, double y, string text) =>
        new(Svg + "text", new XAttribute("x", Number(x)), new XAttribute("y", Number(y)), SanitizeXml(text));

    private static double Y(int lane) => Top + (lane * LaneHeight);

    private static string Number(double number) => number.ToString("0.##", CultureInfo.InvariantCulture);

    private static string Truncate(string text, int length = MaxTextLength / 2) => text.Length <= length ? text : text[..(length - 1)] + "…";

    // Replaces characters that XML can't represent even when escaped, such as a surrogate whose pair was truncated.
    private static string SanitizeXml(string text) =>
        string.Concat(text.EnumerateRunes().Select(rune => rune.IsBmp && !XmlConvert.IsXmlChar((char)rune.Value) ? "\uFFFD" : rune.ToString()));

    private static string Hint(IEnumerable<HistoryEvent> events) => string.Join('\n', events.Select(historyEvent => historyEvent.ToString()));

    private XElement Draw(Mark mark)
    {
        var isWait = mark.Style == MarkStyle.Wait || mark.Style == MarkStyle.FailedWait;
        var height = isWait ? Bar / 3 : Bar;
        var y = Y(_lanes[mark.Lane]) + ((Bar - height) / 2);
        var width = GetWidth(mark.From, mark.Until);
        return Rect(mark.Style.Class, mark.Style.Color, X(mark.From), y, width, height, Hint(mark.Events));
    }

    private XElement FaultBand(Fault fault)
    {
        var width = GetWidth(fault.At, fault.Until);
        var band = Rect(MarkStyle.Fault.Class, MarkStyle.Fault.Color, X(fault.At), Top - 18, width, Bottom - Top + 18, fault.ToString());
        band.Add(new XAttribute("fill-opacity", "0.3"));
        return band;
    }

    private XElement? LossMark(Lost lost) =>
        _lanes.TryGetValue(_lanesOfLeases[(lost.Process, lost.AttemptId)], out var index)
            ? Rect(MarkStyle.Lost.Class, MarkStyle.Lost.Color, X(lost.At), Y(index) - 2, 3, Bar + 4, lost.ToString())
            : null;

    private XElement Tick(int index)
    {
        var at = (_history.End - _begin) * (index / (double)AxisIntervals);
        return Text(X(_begin + at), Bottom + 20, FormattableString.Invariant($"{at.TotalMilliseconds:0.###} ms"));
    }

    private double X(TimeSpan at) => Left + (Math.Clamp((at - _begin).TotalMilliseconds, 0, (_history.End - _begin).TotalMilliseconds) * _scale);

    private double GetWidth(TimeSpan from, TimeSpan until) => Math.Max(MinWidth, X(until) - X(from));
}
