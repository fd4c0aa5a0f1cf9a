namespace RedisLocking.Cli.Tests;

/// <summary>Defines the documented exit codes. The tests don't use the tool's constants, so that they fail if a released value changes.</summary>
internal static class ExitStatus
{
    public const int Usage = 64;
    public const int Unavailable = 69;
    public const int Conflict = 75;
    public const int Lost = 76;
    public const int AccessDenied = 77;
    public const int CheckFailed = 78;
    public const int AttemptsExhausted = 79;
    public const int NotFound = 127;

    // A process that is terminated by a signal exits with 128 plus the signal number.
    public const int Interrupted = 130;
    public const int Killed = 137;
    public const int Terminated = 143;
}
