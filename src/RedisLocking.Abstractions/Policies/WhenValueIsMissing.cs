namespace RedisLocking;

/// <summary>Specifies what happens to a request if the value of a placeholder is missing, null, empty, or only white space.</summary>
public enum WhenValueIsMissing
{
    /// <summary>The request is rejected. An endpoint returns 400, and a message throws <see cref="LockTemplateValueException"/>.</summary>
    Reject,

    /// <summary>
    /// The request runs without the lock that requires the value, so that the application's validation can reject it. This is safe only if such a
    /// request changes nothing that the lock protects.
    /// </summary>
    Proceed,
}
