using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>Creates the conditions of a transaction: <c>Compare.Version("a").Equal(3)</c>.</summary>
public static class Compare
{
    /// <summary>Compares the version of an entry. It is 0 if the entry does not exist.</summary>
    public static NumberComparison Version(string key) => new(ComparisonTarget.Version, key);

    /// <summary>Compares the revision at which an entry was created. It is 0 if the entry does not exist.</summary>
    public static NumberComparison CreateRevision(string key) => new(ComparisonTarget.CreateRevision, key);

    /// <summary>Compares the revision at which an entry was last changed. It is 0 if the entry does not exist.</summary>
    public static NumberComparison ModifyRevision(string key) => new(ComparisonTarget.ModifyRevision, key);

    /// <summary>Compares the version of a group. It is 0 if the group has no members.</summary>
    public static NumberComparison Group(string name) => new(ComparisonTarget.GroupVersion, VersionGroup.ValidateName(name));

    /// <summary>
    /// Compares how many transactions have written an entry since it was created: 1 for a new entry, 0 if it does not
    /// exist. etcd calls this the version.
    /// </summary>
    public static NumberComparison ChangeCount(string key) => new(ComparisonTarget.ChangeCount, key);

    /// <summary>Compares the next number of a sequence. It is one above the maximum if the sequence is exhausted.</summary>
    /// <param name="sequence">The name of the sequence.</param>
    /// <param name="range">The range of the sequence. See <see cref="IVersionedStore.Sequence"/>.</param>
    public static NumberComparison NextNumber(string sequence, SequenceOptions? range = null) => new(ComparisonTarget.NextNumber, sequence, range);

    /// <summary>Compares the value of an entry.</summary>
    public static ValueComparison Value(string key) => new(key);

    /// <summary>Creates a condition that the entry exists.</summary>
    public static Comparison Exists(string key) => Version(key).NotEqual(0);

    /// <summary>Creates a condition that the entry doesn't exist.</summary>
    public static Comparison Absent(string key) => Version(key).Equal(0);
}

/// <summary>Represents a version, a revision, a change count or a sequence number, which can be compared with a number from 0 to 2^53 − 1.</summary>
public readonly struct NumberComparison
{
    private readonly ComparisonTarget _target;
    private readonly string _key;
    private readonly SequenceOptions? _range;

    internal NumberComparison(ComparisonTarget target, string key, SequenceOptions? range = null)
    {
        _target = target;
        _key = key;
        _range = range;
    }

    /// <summary>Creates a condition that the value is equal to the number.</summary>
    public Comparison Equal(long number) => Create(ComparisonOperator.Equal, number);

    /// <summary>Creates a condition that the value is not equal to the number.</summary>
    public Comparison NotEqual(long number) => Create(ComparisonOperator.NotEqual, number);

    /// <summary>Creates a condition that the value is greater than the number.</summary>
    public Comparison Greater(long number) => Create(ComparisonOperator.Greater, number);

    /// <summary>Creates a condition that the value is less than the number.</summary>
    public Comparison Less(long number) => Create(ComparisonOperator.Less, number);

    private Comparison Create(ComparisonOperator @operator, long number) =>
        new(_target, _key, @operator, number.ToString(CultureInfo.InvariantCulture)) { Range = _range };
}
