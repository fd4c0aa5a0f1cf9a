namespace RedisLocking.TestSupport;

/// <summary>The password of a Redis user, which a test changes. It is also in a file, behind a link that is replaced, as in Kubernetes.</summary>
public sealed class RotatingPassword : IDisposable
{
    /// <summary>The name of the Redis user. It has all rights.</summary>
    public const string User = "locks";

    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-secret-").FullName;
    private readonly RedisServer[] _servers;
    private volatile string _current = "";
    private int _version;

    private RotatingPassword(RedisServer[] servers) => _servers = servers;

    /// <summary>The password that the servers accept.</summary>
    public string Current => _current;

    /// <summary>The path of the file.</summary>
    public string FilePath => Path.Combine(_folder, "password");

    /// <summary>Creates the user on the servers. Their default user needs a password, because a refused client would otherwise go on as that user.</summary>
    public static async Task<RotatingPassword> CreateAsync(params RedisServer[] servers)
    {
        var password = new RotatingPassword(servers);
        await password.RotateAsync();
        return password;
    }

    /// <summary>Changes the password, and closes all connections of the user.</summary>
    public async Task RotateAsync()
    {
        await ChangeAsync();
        await CloseConnectionsAsync();
    }

    /// <summary>Changes the password. Open connections stay logged in.</summary>
    public async Task ChangeAsync()
    {
        var next = $"pass,word {++_version}";
        await AcceptOnlyAsync(next);
        await File.WriteAllTextAsync($"{FilePath}.{_version}", next + "\n");
        File.Move(File.CreateSymbolicLink($"{FilePath}.next", $"{FilePath}.{_version}").FullName, FilePath, overwrite: true);
        _current = next;
    }

    /// <summary>Changes the password only on the servers, and closes all connections of the user.</summary>
    public async Task ExpireAsync()
    {
        await AcceptOnlyAsync("known to no client");
        await CloseConnectionsAsync();
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task<RedisReply[]> AcceptOnlyAsync(string password) =>
        Task.WhenAll(_servers.Select(server => server.CliAsync("ACL", "SETUSER", User, "on", "resetpass", $">{password}", "~*", "&*", "+@all")));

    private Task<RedisReply[]> CloseConnectionsAsync() => Task.WhenAll(_servers.Select(server => server.CliAsync("CLIENT", "KILL", "USER", User)));
}
