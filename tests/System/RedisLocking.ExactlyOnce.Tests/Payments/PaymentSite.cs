using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Runs two instances of the shop that charge orders through one gateway.</summary>
public sealed class PaymentSite : PostgreSqlSite
{
    internal CountingGateway Gateway { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        Gateway = DisposeAfterTests(new CountingGateway());
        await Gateway.StartAsync();
        await base.InitializeAsync();
    }

    protected override string[] GetSettings(string redis, string connectionString) =>
        [$"--Gateway={Gateway.Address}", $"--ConnectionStrings:Redis={redis}", $"--ConnectionStrings:Shop={connectionString}", "--RedisLocking:Ttl=00:00:02"];
}
