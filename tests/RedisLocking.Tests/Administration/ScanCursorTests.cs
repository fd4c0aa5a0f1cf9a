using RedisLocking.Administration;

namespace RedisLocking.Tests.Administration;

[Tier.Unit]
public sealed class ScanCursorTests
{
    private static readonly ServerRun Run = new(ServerRun.RunIdSource, "1");

    [Theory]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0-2 7\nb h:3@4 master - 0 0 2 connected 3-6\n", "0 1 2 7")]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0-2 [1->-b] [5-<-b]\r\n", "0 2")]
    [InlineData("a h:1@2 myself,slave b 0 0 1 connected\nb h:3@4 master - 0 0 2 connected 3-6\n", "")]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0\nb h:1@2 master - 0 0 2 connected 3\nc h:1@2 master,fail - 0 0 2 disconnected 4\n", "0 3")]
    [InlineData("a h:1@2 master - 0 0 1 connected 0-1\nb h:3@4 slave a 0 0 1 connected\n", "0 1")]
    [InlineData("a h:1@2 master - 0 0 1 connected 0-1\nb h:3@4 master - 0 0 1 connected 2\n", "")]
    public void Node_slots_are_those_that_the_node_owns_and_is_not_migrating(string clusterNodes, string slots)
    {
        var expected = SlotSet.Create(slots.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse));

        var state = ServerState.FromClusterNodes(clusterNodes, Run);

        state.Slots.ToString().ShouldBe(expected.ToString());
    }

    [Fact]
    public void Scan_completes_only_the_slots_that_the_node_owned_throughout_the_scan()
    {
        // Slots 1, 2, and 3 are pending. The node's slots change between the pages, and it owns only slot 1 the whole time.
        var cursor = new ScanCursor(SlotSet.Create(1, 2, 3)).BeginSteps(CreateNode(1, 2))!.EndSteps("17", CreateNode(1, 2));

        cursor = ScanCursor.Parse(cursor.ToString()).BeginSteps(CreateNode(1, 3))!;

        cursor.Position.ShouldBe("17");
        cursor.EndSteps(ScanCursor.Start, CreateNode(1, 2, 3)).Pending.ToString().ShouldBe(SlotSet.Create(2, 3).ToString());
    }

    [Fact]
    public void Scan_progress_is_discarded_when_its_server_is_replaced()
    {
        var cursor = new ScanCursor(SlotSet.Create(1)).BeginSteps(CreateNode(1))!.EndSteps("17", CreateNode(1));
        var restarted = CreateNode(1) with { Run = Run with { Id = "2" } };

        cursor.BeginSteps(restarted).ShouldNotBeNull()
            .ShouldSatisfyAllConditions(
                restartedCursor => restartedCursor.Position.ShouldBe(ScanCursor.Start),
                restartedCursor => restartedCursor.Restarts.ShouldBe(1));
        cursor.EndSteps(ScanCursor.Start, restarted).Pending.IsEmpty.ShouldBeFalse();
    }

    [Fact]
    public void Cursor_fits_in_a_URL_for_any_slot_distribution()
    {
        var random = new Random(1);
        var slots = SlotSet.Create(Enumerable.Range(0, 16_384).Where(_ => random.Next(2) == 0));

        var cursor = ScanCursor.First.BeginSteps(new ServerState(new string('a', 40), slots, Run))! with { Pending = slots };

        Uri.EscapeDataString(cursor.ToString()).Length.ShouldBeLessThan(6000);
    }

    [Theory]
    [InlineData("0~")]
    [InlineData("0~AAAA")]
    [InlineData("x~#")]
    [InlineData("0~#~#~-~run~1~-5")]
    [InlineData("0~#~#")]
    [InlineData("node.17")]
    [InlineData("-.99999999999999999999999")]
    public void Parse_throws_for_a_malformed_cursor(string cursor) =>
        Should.Throw<ArgumentException>(() => ScanCursor.Parse(cursor.Replace("#", SlotSet.All.ToString(), StringComparison.Ordinal)))
            .ParamName.ShouldBe("cursor");

    private static ServerState CreateNode(params int[] slots) => new("a", SlotSet.Create(slots), Run);
}
