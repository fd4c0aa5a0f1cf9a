namespace RedisLocking.ExactlyOnce.Tests.Sites;

/// <summary>Represents a temporary folder for a SQLite database.</summary>
internal sealed class SqliteFolder : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redis-locking-sqlite-");

    public string ConnectionString => $"Data Source={Path.Combine(_folder.FullName, "shop.db")}";

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
