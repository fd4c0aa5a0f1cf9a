namespace RedisLocking.AspNetCore.Values;

/// <summary>Marks an endpoint whose framework calls us between its binder and its handler.</summary>
internal sealed class ShowsArguments;

/// <summary>Marks an endpoint whose lock is the attribute of its request class. The placeholders name the properties of that class.</summary>
internal sealed record LockOfRequest(Type Request);
