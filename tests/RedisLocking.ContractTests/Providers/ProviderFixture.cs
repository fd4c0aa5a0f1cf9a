using RedisLocking.ContractTests.Kinds;

namespace RedisLocking.ContractTests.Providers;

/// <summary>
/// Describes a provider to the contracts. A new provider needs a fixture and a subclass of every contract that it supports.
/// <see cref="EveryProviderRunsEveryContract"/> reports any that are missing.
/// </summary>
public abstract class ProviderFixture : IAsyncLifetime
{
    /// <summary>Gets the type of the provider.</summary>
    public abstract Type ProviderType { get; }

    /// <summary>Determines whether the provider supports the feature that the contract covers.</summary>
    public virtual bool Supports(Type contract) => true;

    /// <summary>Gets the kinds of locks that the provider supports.</summary>
    public virtual IReadOnlyList<HeldAs> Kinds => Enum.GetValues<HeldAs>();

    /// <summary>Starts the resources that all tests in a class share.</summary>
    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Creates a provider for one test, whose locks are isolated from other tests.</summary>
    public TestedProvider Create() => Create(new DeadlockOptions());

    /// <inheritdoc cref="Create()"/>
    public abstract TestedProvider Create(DeadlockOptions deadlocks);
}
