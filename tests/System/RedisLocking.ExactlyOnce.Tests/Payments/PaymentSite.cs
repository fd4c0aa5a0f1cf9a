using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Runs two instances of the shop that charge orders through one provider.</summary>
public sealed class PaymentSite : PostgreSqlSite
{
    internal ProviderServer Provider { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        Provider = DisposeAfterTests(new ProviderServer());
        await Provider.StartAsync();
        await base.InitializeAsync();
    }

    protected override string[] GetSettings(string redis, string connectionString) =>
        [$"--Provider={Provider.Address}", $"--ConnectionStrings:Redis={redis}", $"--ConnectionStrings:Shop={connectionString}", "--RedisLocking:Ttl=00:00:02"];
}
