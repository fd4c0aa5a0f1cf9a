namespace RedisLocking.Core.Locks;

/// <summary>A marker service that <c>AddInMemoryLocking</c> registers, so that a startup check can detect that call without creating a provider.</summary>
internal sealed class InMemoryLocksMarker;
