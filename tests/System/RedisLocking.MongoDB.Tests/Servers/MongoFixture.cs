using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(MongoFixture))]
[assembly: Trait("Category", "Databases")]

namespace RedisLocking.MongoDB.Tests.Servers;

/// <summary>Provides a replica set with authentication, and a standalone server. Each test uses a separate database.</summary>
public sealed class MongoFixture : IAsyncLifetime
{
    private readonly List<MongoServer> _servers = [];
    private readonly List<MongoClient> _clients = [];
    private MongoServer _replicaSet = null!;
    private MongoServer _standalone = null!;

    /// <summary>Gets a client for the replica set, whose user can only read and write.</summary>
    public IMongoClient Client { get; private set; } = null!;

    public int ReplicaSetPort => _replicaSet.Port;

    public int StandalonePort => _standalone.Port;

    public async ValueTask InitializeAsync()
    {
        _replicaSet = await MongoServer.StartReplicaSetAsync(requiresAuthentication: true);
        _servers.Add(_replicaSet);
        _standalone = await MongoServer.StartStandaloneAsync();
        _servers.Add(_standalone);

        // MongoDB allows the first user to be created from localhost without authentication.
        await CreateUserAsync(Connect(user: null), name: "root", role: "root");
        await CreateUserAsync(Connect("root"), name: "shop", role: "readWriteAnyDatabase");
        await CreateUserAsync(Connect("root"), name: "other", role: "readWriteAnyDatabase");
        Client = Connect("shop");
    }

    public IMongoDatabase NewDatabase(IMongoClient? client = null) => (client ?? Client).GetDatabase($"test{Guid.NewGuid():N}");

    /// <summary>Creates a client with separate connections and sessions, as another process would have.</summary>
    public IMongoClient Connect(string? user = "shop", Action<MongoClientSettings>? configure = null) => Connect(_replicaSet, settings =>
    {
        settings.Credential = user is null ? null : MongoCredential.CreateCredential("admin", user, "password");
        configure?.Invoke(settings);
    });

    public IMongoClient ConnectToStandalone(Action<MongoClientSettings>? configure = null) => Connect(_standalone, configure);

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            client.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private static Task<BsonDocument> CreateUserAsync(IMongoClient client, string name, string role) =>
        client.GetDatabase("admin").RunCommandAsync<BsonDocument>($$"""{ createUser: "{{name}}", pwd: "password", roles: ["{{role}}"] }""");

    private MongoClient Connect(MongoServer server, Action<MongoClientSettings>? configure)
    {
        // The driver shares connections between clients with equal settings, so each client gets a unique application name.
        var settings = MongoClientSettings.FromConnectionString($"{server.ConnectionString}&appName={Guid.NewGuid():N}");
        configure?.Invoke(settings);
        var client = new MongoClient(settings);
        lock (_clients)
            _clients.Add(client);
        return client;
    }
}
