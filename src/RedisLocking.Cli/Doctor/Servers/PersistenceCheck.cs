namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that a server retains its locks after a restart. Snapshots aren't sufficient, because they're older than most leases.</summary>
internal static class PersistenceCheck
{
    public const string FailedWritesAdvice = "Check the disk and the log of the server.";

    private const string HoldOffAlternative = "or use the library's RestartHoldOff option.";

    public static Verdict Check(Node node)
    {
        if (node.Info.GetValueOrDefault("aof_last_write_status") == "err")
            return Verdict.Failed("The server cannot write its append-only file.", FailedWritesAdvice);

        var appendOnly = node.Info.GetValueOrDefault("aof_enabled") ?? node.Settings.GetValueOrDefault("appendonly");
        return (appendOnly, node.Settings.GetValueOrDefault("appendfsync")) switch
        {
            (null, _) => Verdict.Unknown(
                "Neither INFO nor CONFIG reports whether writes survive a restart.",
                $"Look up persistence in the settings of your server or service. Enable the append-only file, {HoldOffAlternative}"),
            ("0" or "no", _) => Verdict.Warning(
                "The append-only file is off. After a restart, the server might grant locks that are still held.",
                $"Set appendonly to yes, {HoldOffAlternative}"),
            (_, null) => Verdict.Unknown(
                "The append-only file is on, but CONFIG does not report how often it is flushed to disk.",
                "Look up appendfsync in the settings of your server or service. It should be everysec or always."),
            (_, "no") => Verdict.Warning(
                "With appendfsync no, a machine crash loses about 30 s of acquisitions.",
                $"Set appendfsync to everysec or always, {HoldOffAlternative}"),
            (_, "always") => Verdict.Ok("The append-only file contains every acquisition."),
            _ => Verdict.Ok("The append-only file is on. A crash loses about a second of acquisitions."),
        };
    }
}
