namespace RedisLocking;

/// <summary>
/// The exception that is thrown when a value can't be used in a lock name because it's missing, empty, unreadable, or invalid.
/// The message includes the placeholder and the violated rule, but never the value. For a locked message, such as a MediatR request, it also includes
/// that message's type, and the remedies for a missing value. The library's HTTP responses omit both.
/// </summary>
public sealed class LockTemplateValueException : ArgumentException
{
    /// <summary>Initializes a new instance of the <see cref="LockTemplateValueException"/> class.</summary>
    /// <param name="placeholder">The placeholder whose value is invalid.</param>
    /// <param name="rule">The violated rule, phrased as the end of a sentence whose subject is the value, such as <c>is missing or empty</c>.</param>
    public LockTemplateValueException(LockPlaceholder placeholder, string rule)
        : this(placeholder, rule, innerException: null)
    {
    }

    /// <summary>Initializes a new instance of the <see cref="LockTemplateValueException"/> class with the exception that caused it.</summary>
    /// <param name="placeholder">The placeholder whose value is invalid.</param>
    /// <param name="rule">The violated rule, phrased as the end of a sentence whose subject is the value, such as <c>cannot be read</c>.</param>
    /// <param name="innerException">The exception that occurred while the value was read, or null.</param>
    public LockTemplateValueException(LockPlaceholder placeholder, string rule, Exception? innerException)
        : base($"The value of {placeholder?.Text} {rule}.", innerException)
    {
        ArgumentNullException.ThrowIfNull(placeholder);
        Placeholder = placeholder;
    }

    /// <summary>Gets the placeholder whose value is invalid.</summary>
    public LockPlaceholder Placeholder { get; }
}
