namespace RedisLocking.Server.Problems;

/// <summary>The exception that is thrown when a request can't be processed. It's converted to a problem details response with its message.</summary>
internal sealed class ProblemException(int status, string code, string message, (string Name, object? Value)? extension = null) : Exception(message)
{
    /// <summary>
    /// The advice for a Redis server that is out of memory. It lists multiple possible causes, because the service can't determine what uses the memory. It
    /// mentions the history because a deleted value remains there if history is enabled.
    /// </summary>
    public const string OutOfMemoryAdvice =
        "Give Redis more memory, or find out what uses it: held locks, the service's idempotency records, values, or other programs. " +
        "Delete values and their history only if they are the cause.";

    public int Status => status;

    public string Code => code;

    /// <summary>Gets an extension property of the problem, or null.</summary>
    public (string Name, object? Value)? Extension => extension;

    /// <summary>Creates the exception for a name that the API key doesn't allow.</summary>
    public static ProblemException NameNotAllowed() => new(StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "The API key does not allow this name.");

    /// <summary>Creates the exception for a write that doesn't fit in the memory of Redis.</summary>
    /// <param name="cause">A sentence that describes the cause.</param>
    public static ProblemException StoreFull(string cause) => new(
        StatusCodes.Status507InsufficientStorage, ProblemCodes.StoreFull, $"{cause} Nothing was changed. {OutOfMemoryAdvice}");

    /// <summary>
    /// Creates the exception for a request that wasn't sent to Redis, because previous calls are still pending or its memory usage couldn't be read.
    /// </summary>
    public static ProblemException NotSent() =>
        new(StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "The store did not respond. Nothing was changed. Try again.");

    public static ProblemException BadRequest(string message) => new(StatusCodes.Status400BadRequest, ProblemCodes.BadRequest, message);

    /// <summary>Creates a 400 problem from the message of an <see cref="ArgumentException"/>, without the parameter name.</summary>
    public static ProblemException BadRequest(ArgumentException exception, string prefix = "") =>
        BadRequest(prefix + GetMessageWithoutParameter(exception));

    /// <summary>Returns the message of an exception up to the parameter name that the runtime appends.</summary>
    public static string GetMessageWithoutParameter(ArgumentException exception) => exception.Message.Split(" (Parameter", 2)[0];
}
