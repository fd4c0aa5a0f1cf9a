namespace DuplicateRegistrations.Registrations;

/// <summary>Represents the result of one run.</summary>
/// <param name="Users">The number of distinct users.</param>
/// <param name="Responses">The responses that they received.</param>
/// <param name="UsersStored">The number of stored rows.</param>
/// <param name="PointsGranted">The total number of points that the points service granted.</param>
/// <param name="LocksLeft">The number of locks that are still held after all requests have completed.</param>
/// <param name="OnceEach">Whether every user has exactly one row and received the welcome points once.</param>
internal sealed record RunResult(int Users, ResponseCounts Responses, int UsersStored, long PointsGranted, int LocksLeft, bool OnceEach)
{
    /// <summary>Gets the result for the clients that disconnected and retried, or null for the run without the lock.</summary>
    public LostResponseResult? LostAnswers { get; init; }

    /// <summary>
    /// Gets a value indicating whether each user was registered once, all duplicates were rejected, no lock remains, and every retry
    /// succeeded.
    /// </summary>
    public bool IsCorrect =>
        OnceEach
            && Responses.Created == Users
            && Responses.Unexpected == 0
            && LocksLeft == 0
            && (LostAnswers is null || LostAnswers.Registered == LostAnswers.Clients);
}

/// <summary>Represents the results of both runs.</summary>
/// <param name="Provider">The server that stored the locks: <c>Redis</c> or <c>Garnet</c>.</param>
/// <param name="Servers">The number of API servers.</param>
/// <param name="WithoutLock">The result without the lock.</param>
/// <param name="WithLock">The result with the lock.</param>
internal sealed record JobResult(string Provider, int Servers, RunResult WithoutLock, RunResult WithLock);
