namespace RedisLocking.Cli.Doctor;

/// <summary>Describes the ACL rules that <c>doctor</c> needs to connect. Without them, the permission check can't run and report them.</summary>
internal static class ConnectionRules
{
    /// <summary>Determines whether the message of a failure indicates that the user lacks one of these rules.</summary>
    public static bool AreMissing(string failureMessage) => failureMessage.Contains("NOPERM", StringComparison.Ordinal);

    /// <summary>
    /// Returns advice with the ACL commands that add all of these rules. An error reveals only the first missing rule, so others might be missing too.
    /// </summary>
    public static string GetAdvice(DoctorClient client)
    {
        var onServers = $"On each server, run: ACL SETUSER {client.User} +@connection +info";
        return string.IsNullOrEmpty(client.Options.ServiceName)
            ? $"{onServers} +cluster; then doctor can list the other rules."
            : $"{onServers}; on each Sentinel: ACL SETUSER {client.SentinelUser} {SentinelCheck.Rules}; then doctor can list the other rules.";
    }
}
