namespace RedisLocking.TestSupport;

/// <summary>A private server whose user "default" may do no more than a test allows; needs Redis 6 or later.</summary>
public sealed class RestrictedRedis : IAsyncDisposable
{
    private RestrictedRedis(RedisServer server, RespConnection administrator) => (Server, Administrator) = (server, administrator);

    /// <summary>The server. Its connection string is that of the restricted user.</summary>
    public RedisServer Server { get; }

    /// <summary>A connection that may do everything.</summary>
    public RespConnection Administrator { get; }

    /// <summary>Starts a server on which the user "default" is not restricted yet.</summary>
    public static async Task<RestrictedRedis> StartAsync()
    {
        var server = await RedisServer.StartAsync();
        var administrator = await server.ConnectAsync();
        await administrator.SendAsync("ACL", "SETUSER", "administrator", "on", "nopass", "allkeys", "allchannels", "allcommands");
        await administrator.SendAsync("AUTH", "administrator", "none");
        return new RestrictedRedis(server, administrator);
    }

    /// <summary>Gives the user "default" these rules and no others, and forgets what was refused and counted so far.</summary>
    public async Task AllowOnlyAsync(IEnumerable<string> rules)
    {
        string[] command = ["ACL", "SETUSER", "default", "reset", "on", "nopass", .. rules];
        await Administrator.SendAsync(command);
        await Administrator.SendAsync("ACL", "LOG", "RESET");
        await Administrator.SendAsync("CONFIG", "RESETSTAT");
    }

    /// <summary>
    /// What a script was refused, and any key or channel of the product. The client also tries commands that it can do without; those are left out.
    /// </summary>
    /// <param name="prefixes">What keys and channels of the product begin with.</param>
    public async Task<IReadOnlyList<string>> RefusedAsync(params string[] prefixes)
    {
        var log = (await Administrator.SendAsync("ACL", "LOG")).Items.Select(entry => entry.ToString());
        return [.. log.Where(entry => entry.Contains("lua", StringComparison.Ordinal) || prefixes.Any(prefix => entry.Contains(prefix, StringComparison.Ordinal)))];
    }

    /// <summary>Stops the server.</summary>
    public async ValueTask DisposeAsync()
    {
        await Administrator.DisposeAsync();
        await Server.DisposeAsync();
    }
}
