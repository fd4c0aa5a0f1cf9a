using System.Diagnostics;

namespace RedisLocking.TestSupport.Tests.Redis;

[Tier.Redis]
public sealed class RedisServerTests
{
    [Fact]
    public async Task Server_returns_string_integer_array_and_null_replies()
    {
        await using var server = await RedisServer.StartAsync();

        (await server.CliAsync("SET", "grüße", "an {alle} 🎉\r\n")).Text.ShouldBe("OK");
        (await server.CliAsync("GET", "grüße")).Text.ShouldBe("an {alle} 🎉\r\n");
        (await server.CliAsync("GET", "missing")).Text.ShouldBeNull();
        (await server.CliAsync("INCR", "count")).Number.ShouldBe(1);
        (await server.CliAsync("RPUSH", "list", "a", "b")).Number.ShouldBe(2);
        (await server.CliAsync("LRANGE", "list", "0", "-1")).Texts.ShouldBe(["a", "b"]);
        (await server.CliAsync("GET", "list").ShouldThrowAsync<RedisErrorException>()).Message.ShouldStartWith("WRONGTYPE");
    }

    [Fact]
    public async Task Concurrently_started_servers_are_isolated()
    {
        var servers = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RedisServer.StartAsync()));
        try
        {
            foreach (var server in servers)
                await server.CliAsync("SET", "owner", server.Endpoint);
            foreach (var server in servers)
                (await server.CliAsync("GET", "owner")).Text.ShouldBe(server.Endpoint);
            servers.Select(server => server.Port).Distinct().Count().ShouldBe(servers.Length);
        }
        finally
        {
            foreach (var server in servers)
                await server.DisposeAsync();
        }
    }

    [Fact]
    [NotOnGarnet]
    public async Task Password_is_required_and_is_included_in_the_connection_string()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { Password = "open sesame" });

        server.ConnectionString.ShouldBe($"{server.Endpoint},password=open sesame");
        (await server.CliAsync("PING")).Text.ShouldBe("PONG");
        await using var unauthenticated = await RespConnection.OpenAsync(server.Port, password: null, TimeSpan.FromSeconds(30));
        (await unauthenticated.SendAsync("GET", "x").ShouldThrowAsync<RedisErrorException>()).Message.ShouldStartWith("NOAUTH");
    }

    [Fact]
    [Tier.System]
    public async Task Restart_preserves_the_port_and_discards_the_data()
    {
        await using var server = await RedisServer.StartAsync();
        var endpoint = server.Endpoint;
        await server.CliAsync("SET", "key", "value");

        await server.RestartAsync();

        server.Endpoint.ShouldBe(endpoint);
        (await server.CliAsync("GET", "key")).Text.ShouldBeNull();
    }

    [Fact]
    [Tier.System]
    public async Task Restart_with_an_append_only_file_preserves_the_data()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true });
        await server.CliAsync("SET", "key", "value");

        await server.RestartAsync();

        (await server.CliAsync("GET", "key")).Text.ShouldBe("value");
    }

    [Fact]
    [Tier.System]
    public async Task Killed_server_exits_and_can_be_restarted()
    {
        await using var server = await RedisServer.StartAsync();
        var id = server.ProcessId;

        await server.KillAsync();

        IsRunning(id).ShouldBeFalse();
        await Should.ThrowAsync<System.Net.Sockets.SocketException>(() => server.CliAsync("PING"));
        await server.RestartAsync();
        (await server.CliAsync("PING")).Text.ShouldBe("PONG");
    }

    [Fact]
    [Tier.System]
    public async Task Paused_server_replies_only_after_it_is_resumed()
    {
        await using var server = await RedisServer.StartAsync();
        server.Pause();

        var reply = server.CliAsync("PING");
        await Task.Delay(200);
        reply.IsCompleted.ShouldBeFalse();

        server.Resume();
        (await reply).Text.ShouldBe("PONG");
    }

    [Fact]
    [Tier.System]
    public async Task Disposing_a_paused_server_terminates_its_process()
    {
        var server = await RedisServer.StartAsync();
        var id = server.ProcessId;
        server.Pause();

        await server.DisposeAsync();

        IsRunning(id).ShouldBeFalse();
    }

    [Fact]
    [Tier.System] // In the lower tiers, the files of a container aren't visible on the host.
    public async Task Disposing_a_server_deletes_its_files_and_is_idempotent()
    {
        var server = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true });
        var directory = (await server.CliAsync("CONFIG", "GET", "dir")).Texts[1]!;
        Directory.Exists(directory).ShouldBeTrue();

        await server.DisposeAsync();
        await server.DisposeAsync();

        Directory.Exists(directory).ShouldBeFalse();
    }

    [Fact]
    [Tier.System]
    public async Task Startup_error_includes_the_port_if_a_fixed_port_is_in_use()
    {
        await using var first = await RedisServer.StartAsync();

        var exception = await RedisServer.StartAsync(new RedisServerOptions { Port = first.Port }).ShouldThrowAsync<InvalidOperationException>();

        exception.Message.ShouldContain($"Port {first.Port}");
    }

    [Fact]
    [Tier.System]
    public async Task Startup_error_includes_the_server_log_if_an_argument_is_unknown()
    {
        var options = new RedisServerOptions { ExtraArguments = ["--no-such-option", "1"] };

        var exception = await RedisServer.StartAsync(options).ShouldThrowAsync<InvalidOperationException>();

        exception.Message.ShouldContain("no-such-option");
    }

    internal static bool IsRunning(int processId)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return !process.HasExited;
        }
        catch (ArgumentException)
        {
            return false; // No process has this ID.
        }
    }
}
