namespace RedisLocking.AspNetCore.Values;

/// <summary>Marks an endpoint whose bound arguments can be checked after model binding and before the handler runs.</summary>
internal sealed class ArgumentCheckMetadata;

/// <summary>Marks an endpoint whose lock is declared on its request class. The placeholders refer to the properties of that class.</summary>
internal sealed record RequestClassLockMetadata(Type Request);
