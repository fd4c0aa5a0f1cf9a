using RedisLocking.Connections;

namespace RedisLocking.Cli.Doctor;

/// <summary>The ACL rules without which no server can be examined, so that the check of the rights cannot name them.</summary>
internal static class EntryRules
{
    public static bool AreMissing(string failure) =>
        failure.Contains(RefusedLogin.RefusedHandshake, StringComparison.Ordinal) || failure.Contains("NOPERM", StringComparison.Ordinal);

    /// <summary>The commands that add all of them, because the first refusal hides the others.</summary>
    public static string Advice(DoctorClient client)
    {
        var onServers = $"On each server, run: ACL SETUSER {client.User} +@connection +info";
        return string.IsNullOrEmpty(client.Options.ServiceName)
            ? $"{onServers} +cluster; then doctor can name the other rules."
            : $"{onServers}; on each Sentinel: ACL SETUSER {client.User} {Sentinels.Rules}; then doctor can name the other rules.";
    }
}
