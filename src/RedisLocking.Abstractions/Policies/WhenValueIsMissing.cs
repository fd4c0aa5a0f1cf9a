namespace RedisLocking;

/// <summary>What happens to a request if the value of a placeholder is missing, null, empty or only white space.</summary>
public enum WhenValueIsMissing
{
    /// <summary>The request is refused: an endpoint answers 400, a message throws <see cref="LockTemplateValueException"/>.</summary>
    Reject,

    /// <summary>
    /// The request runs without the lock that needs the value, so that the application's own validation answers. This is safe only if such a
    /// request changes nothing that the lock protects.
    /// </summary>
    Proceed,
}
