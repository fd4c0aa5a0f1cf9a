namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Groups the tests that share one set of packages, because packing takes most of their time.</summary>
[CollectionDefinition(nameof(SharedClone))]
public sealed class SharedClone : ICollectionFixture<PackedClone>;
