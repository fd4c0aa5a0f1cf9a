using RedisLocking.Administration;

namespace RedisLocking.Tests.Administration;

[Tier.Unit]
public sealed class ScanCursorTests
{
    private static readonly ServerRun Run = new(ServerRun.Server, "1");

    [Theory]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0-2 7\nb h:3@4 master - 0 0 2 connected 3-6\n", "0 1 2 7")]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0-2 [1->-b] [5-<-b]\r\n", "0 2")]
    [InlineData("a h:1@2 myself,slave b 0 0 1 connected\nb h:3@4 master - 0 0 2 connected 3-6\n", "")]
    [InlineData("a h:1@2 myself,master - 0 0 1 connected 0\nb h:1@2 master - 0 0 2 connected 3\nc h:1@2 master,fail - 0 0 2 disconnected 4\n", "0 3")]
    [InlineData("a h:1@2 master - 0 0 1 connected 0-1\nb h:3@4 slave a 0 0 1 connected\n", "0 1")]
    [InlineData("a h:1@2 master - 0 0 1 connected 0-1\nb h:3@4 master - 0 0 1 connected 2\n", "")]
    public void A_node_has_the_slots_that_it_claims_and_does_not_move(string clusterNodes, string slots) =>
        ServerState.OfNode(clusterNodes, Run).Slots.ToString()
            .ShouldBe(SlotSet.Of(slots.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)).ToString());

    [Fact]
    public void Only_slots_that_a_node_has_had_during_its_whole_scan_are_done()
    {
        var cursor = new ScanCursor(SlotSet.Of(1, 2, 3)).Before(Node(1, 2))!.After("17", Node(1, 2));

        cursor = ScanCursor.Parse(cursor.ToString()).Before(Node(1, 3))!;

        cursor.Position.ShouldBe("17");
        cursor.After(ScanCursor.Start, Node(1, 2, 3)).Pending.ToString().ShouldBe(SlotSet.Of(2, 3).ToString());
    }

    [Fact]
    public void A_scan_counts_for_nothing_if_its_server_was_replaced()
    {
        var cursor = new ScanCursor(SlotSet.Of(1)).Before(Node(1))!.After("17", Node(1));
        var restarted = Node(1) with { Run = Run with { Id = "2" } };

        cursor.Before(restarted).ShouldNotBeNull()
            .ShouldSatisfyAllConditions(again => again.Position.ShouldBe(ScanCursor.Start), again => again.Setbacks.ShouldBe(1));
        cursor.After(ScanCursor.Start, restarted).Pending.IsEmpty.ShouldBeFalse();
    }

    [Fact]
    public void A_cursor_fits_into_a_URL_however_the_slots_are_spread()
    {
        var random = new Random(1);
        var slots = SlotSet.Of(Enumerable.Range(0, 16_384).Where(_ => random.Next(2) == 0));

        var text = ScanCursor.First.Before(new ServerState(new string('a', 40), slots, Run))! with { Pending = slots };

        Uri.EscapeDataString(text.ToString()).Length.ShouldBeLessThan(6000);
    }

    [Theory]
    [InlineData("0~")]
    [InlineData("0~AAAA")]
    [InlineData("x~#")]
    [InlineData("0~#~#~-~run~1~-5")]
    [InlineData("0~#~#")]
    [InlineData("node.17")]
    [InlineData("-.99999999999999999999999")]
    public void A_damaged_cursor_is_refused(string cursor) =>
        Should.Throw<ArgumentException>(() => ScanCursor.Parse(cursor.Replace("#", SlotSet.All.ToString(), StringComparison.Ordinal)))
            .ParamName.ShouldBe("cursor");

    private static ServerState Node(params int[] slots) => new("a", SlotSet.Of(slots), Run);
}
