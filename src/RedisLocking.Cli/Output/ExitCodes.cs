namespace RedisLocking.Cli.Output;

/// <summary>
/// The exit codes of redislock, if it does not return that of the command. Codes below 79 are from sysexits.h, and those above 100 are
/// those of shells and GNU timeout.
/// </summary>
internal static class ExitCodes
{
    public const int Done = 0;

    /// <summary><c>break</c>: the lock had no holder.</summary>
    public const int NothingHeld = 1;

    /// <summary>EX_USAGE.</summary>
    public const int Usage = 64;

    /// <summary>EX_UNAVAILABLE: the store did not answer, so the result is unknown.</summary>
    public const int Unavailable = 69;

    /// <summary>EX_SOFTWARE: a mistake in redislock itself.</summary>
    public const int Internal = 70;

    /// <summary>EX_TEMPFAIL: somebody else holds the lock.</summary>
    public const int Conflict = 75;

    /// <summary>The lease has ended: while the command ran, or before a renewal or a release.</summary>
    public const int Lost = 76;

    /// <summary>EX_NOPERM: the API key of the lock service is missing or wrong, or does not allow this.</summary>
    public const int Refused = 77;

    /// <summary>EX_CONFIG: a check of <c>doctor</c> has failed.</summary>
    public const int Unfit = 78;

    /// <summary><c>run --cron</c>: the occurrence has no attempts left.</summary>
    public const int GivenUp = 79;

    public const int NotExecutable = 126;

    public const int NotFound = 127;

    /// <summary>Ended by a signal.</summary>
    public static int OfSignal(int signal) => 128 + signal;
}
