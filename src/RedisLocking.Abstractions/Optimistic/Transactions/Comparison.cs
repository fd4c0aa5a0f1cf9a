using System.Globalization;
using System.Text;
using System.Text.Json;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Specifies the property that a comparison examines. If an entry does not exist, its version and revisions are 0.</summary>
public enum ComparisonTarget
{
    /// <summary>The version of an entry.</summary>
    Version,

    /// <summary>The revision at which an entry was created.</summary>
    CreateRevision,

    /// <summary>The revision at which an entry was last changed.</summary>
    ModifyRevision,

    /// <summary>The version of a group. The key is the name of the group.</summary>
    GroupVersion,

    /// <summary>The value as a string: a JSON string, compared by its UTF-8 bytes.</summary>
    Text,

    /// <summary>The value as a number: a JSON number, compared as a double.</summary>
    Number,

    /// <summary>Whether a lease still holds its lock. The key is the name of the lock, and the operand is the ID of the lease.</summary>
    Lease,

    /// <summary>The number of transactions that have written an entry since it was created. etcd calls this the version.</summary>
    ChangeCount,

    /// <summary>
    /// The value as JSON of any type, ignoring white space and property order. This target supports only the equal and not-equal operators.
    /// </summary>
    Json,

    /// <summary>The next number of a sequence. The key is the name of the sequence.</summary>
    NextNumber,
}

/// <summary>Specifies the operator of a comparison.</summary>
public enum ComparisonOperator
{
    /// <summary>Equal to.</summary>
    Equal,

    /// <summary>Not equal to.</summary>
    NotEqual,

    /// <summary>Greater than.</summary>
    Greater,

    /// <summary>Less than.</summary>
    Less,
}

/// <summary>Represents a condition of a transaction. <see cref="Compare"/> and <see cref="LeaseComparison.IsHeld"/> create it.</summary>
public sealed class Comparison
{
    // Set if the operand is a value that only a store can convert to JSON.
    private readonly Func<JsonSerializerOptions, string>? _serializeOperand;

    /// <summary>
    /// Initializes a new instance of the <see cref="Comparison"/> class. This constructor is intended for remote stores. Applications use
    /// <see cref="Compare"/> instead.
    /// </summary>
    /// <param name="target">The property to examine. For a lease, use <see cref="LeaseComparison.IsHeld"/>.</param>
    /// <param name="key">The key of the entry, or the name of the group or the sequence.</param>
    /// <param name="operator">The operator.</param>
    /// <param name="operand">The value to compare with: a string, a number in decimal digits, or JSON.</param>
    /// <exception cref="ArgumentException">The operand isn't valid for the target.</exception>
    public Comparison(ComparisonTarget target, string key, ComparisonOperator @operator, string operand)
        : this(target, key, @operator, operand, lease: null) => ThrowIfInvalid();

    private Comparison(
        ComparisonTarget target,
        string key,
        ComparisonOperator @operator,
        string operand,
        ILockLease? lease,
        Func<JsonSerializerOptions, string>? serializeOperand = null)
    {
        ArgumentNullException.ThrowIfNull(operand);
        Target = target;
        Key = EntryKey.Validate(key);
        Operator = @operator;
        Operand = operand;
        Lease = lease;
        _serializeOperand = serializeOperand;
    }

    /// <summary>Gets the property that is examined.</summary>
    public ComparisonTarget Target { get; }

    /// <summary>Gets the key of the entry, or the name of the group, the lock or the sequence.</summary>
    public string Key { get; }

    /// <summary>Gets the operator.</summary>
    public ComparisonOperator Operator { get; }

    /// <summary>Gets the value to compare with: a string, a number in decimal digits, JSON, or the ID of a lease.</summary>
    public string Operand { get; }

    /// <summary>Gets the lease if the target is a lease; otherwise, null.</summary>
    public ILockLease? Lease { get; }

    /// <summary>Gets the range if the target is a sequence and the caller specified a range; otherwise, null.</summary>
    public SequenceOptions? Range { get; internal init; }

    /// <summary>Gets a value indicating whether the operand is a value that is converted to JSON when the transaction is committed.</summary>
    internal bool NeedsSerialization => _serializeOperand is not null;

    /// <summary>Creates a comparison with a value of an application-defined type.</summary>
    internal static Comparison FromValue<T>(string key, ComparisonOperator @operator, T value)
    {
        return new Comparison(ComparisonTarget.Json, key, @operator, operand: "", lease: null, SerializeOperand);

        string SerializeOperand(JsonSerializerOptions options) => Encoding.UTF8.GetString(JsonValues.Serialize(key, value, options));
    }

    /// <summary>Returns a comparison that a store can execute, serializing the operand if necessary.</summary>
    internal Comparison Serialize(JsonSerializerOptions options) => _serializeOperand is null ? this : new(Target, Key, Operator, _serializeOperand(options));

    internal static Comparison FromLease(ILockLease lease) => new(ComparisonTarget.Lease, lease.Name.Value, ComparisonOperator.Equal, lease.LeaseId, lease);

    /// <inheritdoc/>
    public override string ToString() => $"{Target} of '{Printable.Escape(Key)}' {Operator} {Printable.Escape(Operand, EntryKey.MaxQuotedLength)}";

    private void ThrowIfInvalid()
    {
        if (!Enum.IsDefined(Operator))
            throw new ArgumentException($"{Operator} is not a valid comparison operator.", "operator");
        switch (Target)
        {
            case ComparisonTarget.Version or ComparisonTarget.CreateRevision or ComparisonTarget.ModifyRevision:
            case ComparisonTarget.GroupVersion or ComparisonTarget.ChangeCount or ComparisonTarget.NextNumber:
                ThrowIfInvalidInteger();
                break;
            case ComparisonTarget.Number:
                ThrowIfInvalidNumber();
                break;
            case ComparisonTarget.Json:
                ThrowIfInvalidJson();
                break;
            case ComparisonTarget.Text:
                break;
            case ComparisonTarget.Lease:
                throw new ArgumentException(
                    $"Compare a lease with lease.{nameof(LeaseComparison.IsHeld)}(), "
                    + "because only the lease object knows whether the lock has passed to another caller.",
                    "target");
            default:
                throw new ArgumentException($"{Target} is not a valid comparison target.", "target");
        }
    }

    private void ThrowIfInvalidInteger()
    {
        if (!long.TryParse(Operand, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > StoreLimits.MaxNumber)
        {
            throw new ArgumentOutOfRangeException(
                "operand", Operand, $"The {Target} of '{Printable.Escape(Key)}' must be compared with an integer from 0 to 2^53 − 1.");
        }
    }

    private void ThrowIfInvalidNumber()
    {
        if (!double.TryParse(Operand, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number))
            throw new ArgumentOutOfRangeException("operand", Operand, $"The value of '{Printable.Escape(Key)}' must be compared with a finite number.");

        // A larger integer was rounded when it was converted to a double, so it would compare equal to adjacent integers.
        if (Math.Abs(number) > StoreLimits.MaxNumber && Math.Floor(number) == number)
        {
            throw new ArgumentOutOfRangeException(
                "operand",
                Operand,
                $"The value of '{Printable.Escape(Key)}' is compared as a double, which cannot represent integers beyond 2^53 − 1 exactly.");
        }
    }

    private void ThrowIfInvalidJson()
    {
        if (Operator is ComparisonOperator.Greater or ComparisonOperator.Less)
        {
            throw new ArgumentException(
                $"The value of '{Printable.Escape(Key)}' is compared as JSON, which supports only Equal and NotEqual.", "operator");
        }

        if (!JsonValues.IsJson(Operand))
        {
            throw new ArgumentException(
                $"The value of '{Printable.Escape(Key)}' is compared as JSON, but the operand is not valid JSON: "
                + $"'{Printable.Escape(Operand, EntryKey.MaxQuotedLength)}'.",
                "operand");
        }

        JsonValues.ThrowIfTooLarge(Key, Encoding.UTF8.GetByteCount(Operand));
    }
}
