namespace RedisLocking.Core.Requests.Policies;

/// <summary>Represents a placeholder that a request has no value for.</summary>
/// <param name="Placeholder">The placeholder.</param>
/// <param name="ReadFailure">The exception that prevented reading the value, or null if the request doesn't contain one.</param>
internal sealed record MissingValue(LockPlaceholder Placeholder, LockTemplateValueException? ReadFailure)
{
    public const string Rule = "is missing or empty";

    /// <summary>The end of the log message for the first rejection, and of the exception for a message.</summary>
    public const string Remedies =
        "If valid requests can omit the value and still need the lock, add the modifier 'default', as in '|default:none'. "
        + "If they don't need the lock, add the placeholder to OptionalValues in [Locked]";

    public LockTemplateValueException ToException() => ReadFailure ?? new LockTemplateValueException(Placeholder, Rule);
}
