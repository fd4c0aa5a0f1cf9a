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

        ClientOptions.ForSpare(main, [.. main.EndPoints]).TieBreaker.ShouldBe(expected);
    }

    [Theory]
    [InlineData("a,b:7000,password=secret", "a:6379, b:7000")]
    [InlineData("a,ssl=true", "a:6380")]
    [InlineData("a,serviceName=shop", "a:26379")]
    public void Address_in_messages_has_the_port_that_the_client_uses(string connectionString, string expected) =>
        ClientOptions.FormatEndPoints(ClientOptions.Parse(connectionString)).ShouldBe(expected);
}
