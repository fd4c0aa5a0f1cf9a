namespace RedisLocking.Simulation.Tests.World;

/// <summary>
/// Parses the lease IDs of simulated processes, whose machine name is a single letter. For example, <c>v1/A/1/oA/12r</c> is a reader of process A,
/// and <c>v1/A/1/oA/13u12</c> is the upgrade of that reader.
/// </summary>
internal static class SimulatedLeaseId
{
    private const string Prefix = "v1/";

    public static bool HasPrefix(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    public static char GetProcessName(string id) => id[Prefix.Length];

    public static bool IsReader(string id) => id[^1] == 'r';

    /// <summary>Returns the ID in a script argument, without the <c>?</c> that marks a caller that is willing to wait.</summary>
    public static string FromArgument(string argument) => argument.TrimEnd('?');

    /// <summary>Returns whether a stored ID represents the lease. Redis can replace a reader with its upgrade before the process is notified.</summary>
    public static bool RepresentsLease(string storedId, string leaseId)
    {
        if (storedId == leaseId)
            return true;
        if (!IsReader(leaseId))
            return false;

        var readerNumber = leaseId[(leaseId.LastIndexOf('/') + 1)..^1];
        return storedId.EndsWith($"u{readerNumber}", StringComparison.Ordinal) && GetProcessName(storedId) == GetProcessName(leaseId);
    }
}
