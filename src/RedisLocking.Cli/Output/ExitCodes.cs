namespace RedisLocking.Cli.Output;

/// <summary>
/// Defines the exit codes that redislock returns when it doesn't return the exit code of the command. Codes from 64 to 78 follow sysexits.h, and codes
/// above 100 follow shells and GNU timeout.
/// </summary>
internal static class ExitCodes
{
    public const int Success = 0;

    /// <summary><c>break</c>: the lock had no holder, or the lease that the user confirmed no longer held it.</summary>
    public const int NotHeld = 1;

    /// <summary><c>retry</c>: the job has no occurrence that can be retried.</summary>
    public const int NotRetryable = 1;

    /// <summary><c>trigger</c>: the request for an extra run was rejected.</summary>
    public const int NotRunnable = 1;

    /// <summary>EX_USAGE: the command line is invalid.</summary>
    public const int Usage = 64;

    /// <summary>EX_UNAVAILABLE: the store didn't respond, so the result is unknown.</summary>
    public const int Unavailable = 69;

    /// <summary>EX_SOFTWARE: an internal error in redislock.</summary>
    public const int Internal = 70;

    /// <summary>EX_TEMPFAIL: another caller holds the lock.</summary>
    public const int Conflict = 75;

    /// <summary>The lease was lost while the command ran, or before a renewal or a release.</summary>
    public const int Lost = 76;

    /// <summary>EX_NOPERM: the API key for the lock service is missing, is invalid, or doesn't allow the operation.</summary>
    public const int AccessDenied = 77;

    /// <summary>EX_CONFIG: a check of <c>doctor</c> has failed.</summary>
    public const int CheckFailed = 78;

    /// <summary><c>run --cron</c>: the occurrence has no attempts left.</summary>
    public const int AttemptsExhausted = 79;

    public const int NotExecutable = 126;

    public const int NotFound = 127;

    /// <summary>Returns the exit code of a process that was terminated by a signal.</summary>
    public static int FromSignal(int signal) => 128 + signal;
}
