using RedisLocking.Connections;

namespace RedisLocking.Tests.Connections;

[Tier.Unit]
public sealed class ClientOptionsTests
{
    [Theory]
    [InlineData("a:6379,b:6379,tiebreaker=primary", "primary")]
    [InlineData("a:6379,tiebreaker=primary", "")]
    public void Spare_client_uses_the_tiebreaker_to_select_among_multiple_servers(string connectionString, string expected)
    {
        var main = ClientOptions.Parse(connectionString);

        ClientOptions.WithDedicatedThreads(main, [.. main.EndPoints]).TieBreaker.ShouldBe(expected);
    }
}
