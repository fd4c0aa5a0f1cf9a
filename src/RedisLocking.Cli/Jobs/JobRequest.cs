namespace RedisLocking.Cli.Jobs;

/// <summary>The occurrence that the command line asks to run, and how often all hosts together may start it.</summary>
internal sealed record JobRequest(Occurrence Occurrence, int MaxAttempts);
