using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Backends;

/// <summary>Creates the exception for a lock that another caller holds.</summary>
internal static class Conflicts
{
    public static CommandException CreateException(LockRequest request) => new(
        ExitCodes.Conflict,
        "conflict",
        request.Wait == TimeSpan.Zero
            ? $"lock '{request.Name}' is held by another caller."
            : $"lock '{request.Name}' is held by another caller; waited {DurationText.FormatRounded(request.Wait)} for it.");
}
