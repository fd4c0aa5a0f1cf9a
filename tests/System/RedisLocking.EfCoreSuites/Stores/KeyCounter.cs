using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ValueGeneration;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>Generates the integer parts of composite keys, which SQLite can't generate.</summary>
internal sealed class KeyCounter : ValueGenerator<int>
{
    // The first is above the keys that the fixtures specify, and the second is above those that are generated for their seed data.
    private const int FirstSeededKey = 5_000;
    private const int FirstKeyOfCase = 900_000;

    private int _lastKey = FirstSeededKey;

    public override bool GeneratesTemporaryValues => false;

    public override int Next(EntityEntry entry) => Interlocked.Increment(ref _lastKey);

    /// <summary>Makes each run of a case generate the same keys.</summary>
    public void Reset() => _lastKey = FirstKeyOfCase;
}
