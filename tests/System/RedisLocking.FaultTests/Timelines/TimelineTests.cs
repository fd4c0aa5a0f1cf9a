using System.Globalization;
using System.Xml.Linq;
using RedisLocking.FaultTests.Histories;
using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Timelines;

public sealed class TimelineTests
{
    // The values of the "class" attribute in the SVG.
    private const string ExclusiveLeaseClass = "alone";
    private const string FailedWaitClass = "in-vain";

    // Coordinates are rounded to two decimal places.
    private const double PixelTolerance = 0.02;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    [Fact]
    public void Timeline_has_a_rectangle_for_each_lease_and_wait_and_fault()
    {
        var excerpt = new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 9, 20, token: 2).Then(new Fault(Ms(8), "redis", "failover", Ms(12)))
            .SingleViolation().Excerpt;

        var picture = Draw(excerpt);

        FindRects(picture, ExclusiveLeaseClass).Count.ShouldBe(2);
        FindRects(picture, "wait").Count.ShouldBe(2);
        FindRects(picture, "fault").ShouldHaveSingleItem().Element(Svg + "title")!.Value.ShouldContain("failover");
    }

    [Fact]
    public void Timeline_draws_leases_in_their_lanes_with_proportional_widths()
    {
        // The timeline spans from the first request at -1 ms to the last reply at 21 ms.
        var holds = FindRects(Draw(new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 10, 20, token: 2).Events), ExclusiveLeaseClass);

        GetNumber(holds[0], "y").ShouldBeLessThan(GetNumber(holds[1], "y"));
        GetNumber(holds[0], "width").ShouldBe(GetNumber(holds[1], "width"), PixelTolerance);
        (GetNumber(holds[0], "x") + GetNumber(holds[0], "width")).ShouldBe(GetNumber(holds[1], "x"), PixelTolerance);
    }

    [Fact]
    public void Timeline_has_a_lane_for_each_process_and_lock()
    {
        var history = new HistoryBuilder()
            .Held("a", 0, 1, token: 1)
            .Held("a", 2, 3, token: 2)
            .Held("a", 0, 1, token: 1, lockName: "other")
            .Held("b", 4, 5, token: 3);

        var texts = Draw(history.Events).Elements(Svg + "text").Select(text => text.Value);

        // Only a lane's label contains two consecutive spaces, which separate the process from the lock.
        texts.Where(text => text.Contains("  ")).ShouldBe(["a  job", "a  other", "b  job"]);
    }

    [Fact]
    public void Timeline_legend_lists_every_style_with_its_color()
    {
        var legend = Draw([]).Elements(Svg + "g")
            .Select(entry => ((string?)entry.Element(Svg + "rect")!.Attribute("fill"), entry.Element(Svg + "text")!.Value));

        legend.ShouldBe(MarkStyle.All.Select(style => ((string?)style.Color, style.Legend)));
    }

    [Fact]
    public void Timeline_escapes_special_characters_in_names()
    {
        var picture = Draw(new HistoryBuilder().Held("<a href='x'>&", 0, 1, token: 1, lockName: "\"job\"\u0001\ud800").Events);

        picture.Elements(Svg + "text").ShouldContain(text => text.Value == "<a href='x'>&  \"job\"\uFFFD\uFFFD");
        picture.Descendants(Svg + "a").ShouldBeEmpty();
    }

    [Fact]
    public void Timeline_truncates_long_names() =>
        Draw(new HistoryBuilder().Held(new string('p', 500), 0, 1, 1).Events).Elements(Svg + "text").ShouldAllBe(text => text.Value.Length < 100);

    [Fact]
    public void Timeline_marks_losses_and_failed_waits()
    {
        var history = new HistoryBuilder()
            .Granted("a", 0, 1, attemptId => new Lost(Ms(5), "a", attemptId))
            .Attempt("b", at: 0, wait: 3, attemptId => new Rejected(Ms(3), "b", attemptId));

        var picture = Draw(history.Events);

        FindRects(picture, "lost").Count.ShouldBe(1);
        FindRects(picture, FailedWaitClass).Count.ShouldBe(1);
    }

    [Fact]
    public void Timeline_of_a_long_history_is_limited_and_reports_the_omitted_marks()
    {
        var builder = new HistoryBuilder();
        for (var number = 0; number < 5_000; number++)
            builder.Held($"p{number % 100}", number, number + 1, number);

        var picture = Draw(builder.Events);

        GetNumber(picture, "height").ShouldBeLessThan(2_000);
        (FindRects(picture, ExclusiveLeaseClass).Count + FindRects(picture, "wait").Count).ShouldBe(Timeline.MaxMarks);

        // The 5,000 leases and their 5,000 waits make 10,000 marks, of which 4,000 are drawn.
        picture.Elements(Svg + "text").Last().Value.ShouldBe("6000 waits and holds are left out");
    }

    [Fact]
    public void Timeline_can_show_a_history_of_zero_duration() =>
        FindRects(Draw([new Fault(Ms(5), "redis", "FLUSHALL", Ms(5))]), "fault").Count.ShouldBe(1);

    private static XElement Draw(IEnumerable<HistoryEvent> events) => XElement.Parse(Timeline.Draw("A title", events));

    private static List<XElement> FindRects(XElement picture, string kind) =>
        [.. picture.Elements(Svg + "rect").Where(rect => (string?)rect.Attribute("class") == kind)];

    private static double GetNumber(XElement element, string attribute) =>
        double.Parse((string)element.Attribute(attribute)!, CultureInfo.InvariantCulture);
}
