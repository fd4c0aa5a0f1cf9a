namespace RedisLocking.Server.Problems;

/// <summary>The request cannot be served. The client gets the message.</summary>
internal sealed class ProblemException(int status, string code, string message, (string Name, object? Value)? more = null) : Exception(message)
{
    /// <summary>What makes room in Redis. The service cannot tell what fills it. A deleted value stays in the history, if there is one.</summary>
    public const string CureOfFull =
        "Give Redis more memory, or find out what fills it: held locks, the service's records of recent requests, values, or other programs. " +
        "Delete values and their history only if they are the cause.";

    public int Status => status;

    public string Code => code;

    /// <summary>A field of the problem in addition to the usual ones, or null.</summary>
    public (string Name, object? Value)? More => more;

    /// <summary>The API key does not allow a name.</summary>
    public static ProblemException OtherPrefix() => new(StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "The API key does not allow this name.");

    /// <summary>Redis has no room for a write.</summary>
    /// <param name="cause">A sentence.</param>
    public static ProblemException StoreFull(string cause) => new(
        StatusCodes.Status507InsufficientStorage, ProblemCodes.StoreFull, $"{cause} Nothing was changed. {CureOfFull}");

    /// <summary>The request was not sent to Redis, because earlier calls have no answer.</summary>
    public static ProblemException NotSent() => new(StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "The store did not answer. Nothing was changed. Try again.");

    public static ProblemException BadRequest(string message) => new(StatusCodes.Status400BadRequest, ProblemCodes.BadRequest, message);

    /// <summary>A refusal of the library, with its message but without the name of the parameter.</summary>
    public static ProblemException BadRequest(ArgumentException mistake, string before = "") => BadRequest(before + mistake.Message.Split(" (Parameter", 2)[0]);
}
