namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Describes a fenced context at startup.</summary>
/// <remarks>
/// The dialect, fence table and database are unknown if the context can be created only during a request, for example because it selects a tenant.
/// </remarks>
/// <param name="Registration">The registration of its fence.</param>
/// <param name="Type">The type of its instances, which can derive from the registered type.</param>
internal sealed record FencedContextInfo(FencingRegistration Registration, Type Type)
{
    public SqlFenceDialect? Dialect { get; init; }

    public string? FenceTable { get; init; }

    /// <summary>Gets whether the context has the fence from <c>UseFencing</c>, and not from the options of the container.</summary>
    public bool HasOwnOptions { get; init; }

    public DatabaseIdentity Database { get; init; } = DatabaseIdentity.Unknown;

    public DbContextFencingOptions Options => Registration.Options;
}
