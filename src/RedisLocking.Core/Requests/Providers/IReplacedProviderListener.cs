namespace RedisLocking.Core.Requests.Providers;

/// <summary>Lets the in-memory provider notify the registration of the Redis provider, whose package it doesn't reference.</summary>
internal interface IReplacedProviderListener
{
    /// <summary>Called when the application resolves its <see cref="ILockProvider"/>, and receives the in-memory provider.</summary>
    void OnReplacedByInMemoryLocks();
}
