namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Describes a fenced context at startup. A value is null if the context needs a request, for example to select a tenant.</summary>
/// <param name="Registration">The registration of its fence.</param>
/// <param name="Type">The type of its instances, which can derive from the registered type.</param>
internal sealed record FencedContextInfo(FencingRegistration Registration, Type Type)
{
    public SqlFenceDialect? Dialect { get; init; }

    public string? FenceTable { get; init; }

    public DatabaseIdentity Database { get; init; } = DatabaseIdentity.Unknown;

    public DbContextFencingOptions Options => Registration.Options;
}
