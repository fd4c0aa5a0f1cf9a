using DocumentEditor.Documents;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Creates the editor's tables in a dedicated schema, and gives tests direct access to them.</summary>
internal sealed class DocumentsDatabase : IAsyncDisposable
{
    private readonly NpgsqlDataSource _database;
    private int _lastId = 100; // IDs start above those of the example documents.

    private DocumentsDatabase(string connectionString) => _database = NpgsqlDataSource.Create(connectionString);

    public string ConnectionString => _database.ConnectionString;

    /// <summary>Gets a document store for this schema.</summary>
    public PostgresDocumentStore Store => new(_database, new SqlFence());

    public static async Task<DocumentsDatabase> CreateAsync(PostgresServer server)
    {
        var schema = $"t{Guid.NewGuid():N}";
        var database = new DocumentsDatabase($"{server.ConnectionString};Search Path={schema}");
        await using var create = database._database.CreateCommand($"CREATE SCHEMA {schema}");
        await create.ExecuteNonQueryAsync();
        return database;
    }

    /// <summary>Creates the tables as the application does at startup.</summary>
    public Task CreateTablesAsync() => new PostgresTables(_database, new SqlFence()).StartAsync(CancellationToken.None);

    /// <summary>Adds a document with a unique ID, and returns the ID.</summary>
    public async Task<int> AddAsync(string text)
    {
        var id = Interlocked.Increment(ref _lastId);
        await using var insert = _database.CreateCommand("INSERT INTO documents (id, title, text) VALUES ($1, $2, $3)");
        insert.Parameters.Add(new() { Value = id });
        insert.Parameters.Add(new() { Value = $"Document {id}" });
        insert.Parameters.Add(new() { Value = text });
        await insert.ExecuteNonQueryAsync();
        return id;
    }

    public async Task<string> ReadTextAsync(int id)
    {
        var document = await Store.FindAsync(id);
        return document!.Text;
    }

    public ValueTask DisposeAsync() => _database.DisposeAsync();
}
