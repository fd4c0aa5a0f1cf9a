using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.DependencyInjection;
using RedisLocking.Tests.Connections;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Configuration;

[Tier.System]
public sealed class ConfigurationReloadTests : IAsyncLifetime
{
    private const string ConnectionStringKey = "ConnectionStrings:Redis";
    private const int RestartRequiredEventId = 62;
    private const int ReloadInvalidEventId = 63;

    // The client would otherwise continue as the default user after its login is rejected.
    private static readonly RedisServerOptions ServerWithPassword = new() { Password = "of the default user" };

    private RedisServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await RedisServer.StartAsync(ServerWithPassword);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(ConnectionStringKey, null)]
    [InlineData("RedisLocking:ConnectionString", null)]
    [InlineData(ConnectionStringKey, "Billing")]
    [InlineData("Billing:ConnectionString", "Billing")]
    public async Task Reconnect_uses_the_reloaded_password_and_the_lease_remains_valid(string key, string? providerKey)
    {
        using var password = await RotatingPassword.CreateAsync(_server);
        await using var host = new ConfiguredHost([$"{key}={GetConnectionString(_server, password)}"], builder => Register(builder, providerKey));
        var locks = host.Services.GetRequiredKeyedService<ILockProvider>(providerKey);
        var lease = await locks.Mutex("held").AcquireAsync(TimeSpan.Zero);

        await password.ChangeAsync();
        host.Reload($"{key}={GetConnectionString(_server, password)}");

        // Close the existing connections, so that the client must log in again.
        await _server.CliAsync("CLIENT", "KILL", "USER", RotatingPassword.User);

        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired again");
        (await lease.ReleaseAsync()).ShouldBeTrue();
        host.Log.CountEvent(RestartRequiredEventId).ShouldBe(0);

        // Every generated password contains this text, so the log must not.
        host.Log.Count("pass,word").ShouldBe(0);
    }

    [Fact]
    public async Task Each_server_in_a_quorum_gets_its_own_reloaded_password()
    {
        // The provider isn't created, so these names are never resolved.
        string[] servers = ["a.invalid", "b.invalid", "c.invalid"];
        await using var host = new ConfiguredHost([.. servers.Select((server, index) => $"RedisLocking:Quorum:{index}={server},password=old")]);
        var options = host.Options;
        host.Services.GetRequiredService<SettingsMonitor<RedisLockOptions>>().MonitorReloads("", options);

        // Swap the second and third servers, and change the password only for the second server.
        host.Reload($"RedisLocking:Quorum:1={servers[2]},password=old", $"RedisLocking:Quorum:2={servers[1]},password=new");

        var logins = options.Quorum.Select(server => options.Credentials.ForServer(server).GetReloadedLogin()).ToList();
        logins.Select(login => login is not null).ShouldBe([false, true, false]);
        logins[1]!.Matches(new() { Password = "new" }).ShouldBeTrue();
        host.Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Reloaded_address_logs_one_warning_and_its_password_is_not_used()
    {
        await using var other = await RedisServer.StartAsync(new RedisServerOptions { Password = "of the other server" });
        await using var host = new ConfiguredHost([$"{ConnectionStringKey}={_server.ConnectionString}", "RedisLocking:OperationDeadline=20s"]);
        var locks = host.GetProvider();

        host.Reload($"{ConnectionStringKey}={other.ConnectionString}");

        // A later reload must not repeat the warning.
        host.Reload("Unrelated=1");

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain("changed the Redis connection string. Restart the application");
        await locks.AcquireAndReleaseAsync();
        (await _server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Theory]
    [InlineData("RedisLocking:KeyPrefix=shop", RestartRequiredEventId)]
    [InlineData($"{ConnectionStringKey}=SERVER,defaultDatabase=1", RestartRequiredEventId)]
    [InlineData($"{ConnectionStringKey}=", RestartRequiredEventId)]
    [InlineData($"{ConnectionStringKey}=redis://user:secret@", ReloadInvalidEventId)]
    [InlineData("RedisLocking:Ttl=soon", ReloadInvalidEventId)]
    public async Task Reload_that_cannot_be_applied_logs_a_warning_instead_of_throwing(string setting, int eventId)
    {
        await using var host = new ConfiguredHost([$"{ConnectionStringKey}={_server.Endpoint}"]);
        host.GetProvider();

        host.Reload(setting.Replace("SERVER", _server.Endpoint, StringComparison.Ordinal));

        host.Log.CountEvent(eventId).ShouldBe(1);
        host.Log.Lines.ShouldHaveSingleItem().ShouldNotContain("secret");
    }

    [Fact]
    public async Task Reload_with_equivalent_settings_changes_nothing()
    {
        await using var host = new ConfiguredHost([$"{ConnectionStringKey}={_server.Endpoint},password=same"]);
        host.GetProvider();

        host.Reload($"{ConnectionStringKey}=\"password=same,{_server.Endpoint}\"", "Unrelated=1");

        host.Log.Lines.ShouldBeEmpty();
        host.Options.Credentials.ForServer(host.Options.ConnectionString!).CanChange.ShouldBeFalse();
    }

    private static string GetConnectionString(RedisServer server, RotatingPassword password) =>
        $"{server.Endpoint},user={RotatingPassword.User},password=\"{password.Current}\"";

    private static void Register(HostApplicationBuilder builder, string? providerKey)
    {
        if (providerKey is null)
            builder.AddRedisLocks();
        else
            builder.Services.AddKeyedRedisLocking(providerKey, builder.Configuration.GetSection(providerKey));
        builder.Services.ConfigureAll<RedisLockOptions>(options => options.OperationDeadline = Clients.LongDeadline);
    }
}
