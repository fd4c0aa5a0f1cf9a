using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Identifies the database of a context from its options, without opening a connection. A null value is unknown.</summary>
/// <remarks>It ignores the host, because a server can have multiple names, and a read replica has the same data.</remarks>
internal sealed record DatabaseIdentity(Type? Provider, string? Name)
{
    private static readonly string[] NameKeys = ["Database", "Initial Catalog", "DB"];
    private static readonly string[] FileKeys = ["Data Source", "DataSource", "Filename"];

    public static DatabaseIdentity Unknown { get; } = new(Provider: null, Name: null);

    public static DatabaseIdentity From(IDbContextOptions options)
    {
        var provider = options.Extensions.FirstOrDefault(extension => extension.Info.IsDatabaseProvider);
        if (provider is not RelationalOptionsExtension relational)
            return new(provider?.GetType(), Name: null);

        var connectionString = relational.ConnectionString ?? relational.Connection?.ConnectionString ?? FindProviderConnectionString(options);
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var isSqlite = provider.GetType().Name.StartsWith("Sqlite", StringComparison.Ordinal);
        var name = isSqlite ? Path.GetFileName(FindSetting(settings, FileKeys)) : FindSetting(settings, NameKeys);
        return new(provider.GetType(), name);
    }

    public bool MayBeSameAs(DatabaseIdentity other)
    {
        var providersDiffer = Provider is not null && other.Provider is not null && Provider != other.Provider;
        var namesDiffer = Name is not null && other.Name is not null && !Name.Equals(other.Name, StringComparison.OrdinalIgnoreCase);
        return !providersDiffer && !namesDiffer;
    }

    // Only the provider knows the connection string of a DbDataSource. A plain DbContext avoids the constructor and the model of the application's context.
    private static string? FindProviderConnectionString(IDbContextOptions options)
    {
        try
        {
            var plainOptions = new DbContextOptions<DbContext>(options.Extensions.ToDictionary(extension => extension.GetType()));
            using var context = new DbContext(plainOptions);
            return context.GetService<IRelationalConnection>().ConnectionString;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null; // The options might be incomplete without the context's OnConfiguring method.
        }
    }

    private static string? FindSetting(DbConnectionStringBuilder settings, string[] synonymousKeys)
    {
        var key = Array.Find(synonymousKeys, settings.ContainsKey);
        return key is null ? null : settings[key].ToString();
    }
}
