namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that a server still knows its locks after a restart. A snapshot does not count, because it is older than most leases.</summary>
internal static class Persistence
{
    public const string CureOfFailedWrites = "Check the disk and the log of the server.";

    private const string OrHoldOff = "or use the option RestartHoldOff of the library.";

    public static Verdict Check(Node node)
    {
        if (node.Info.GetValueOrDefault("aof_last_write_status") == "err")
            return Verdict.Failed("The server cannot write its append-only file.", CureOfFailedWrites);

        return (node.Info.GetValueOrDefault("aof_enabled") ?? node.Settings.GetValueOrDefault("appendonly"), node.Settings.GetValueOrDefault("appendfsync")) switch
        {
            (null, _) => Verdict.Unknown("Neither INFO nor CONFIG tells whether writes survive a restart.", $"Look up persistence in the settings of your server or service. Switch on the append-only file, {OrHoldOff}"),
            ("0" or "no", _) => Verdict.Warning("The append-only file is off. After a restart, the server may grant locks that are still held.", $"Set appendonly to yes, {OrHoldOff}"),
            (_, null) => Verdict.Unknown("The append-only file is on, but CONFIG does not tell how often it reaches the disk.", "Look up appendfsync in the settings of your server or service. It should be everysec or always."),
            (_, "no") => Verdict.Warning("With appendfsync no, a crash of the machine forgets the grants of about 30 s.", $"Set appendfsync to everysec or always, {OrHoldOff}"),
            (_, "always") => Verdict.Ok("The append-only file has every grant."),
            _ => Verdict.Ok("The append-only file is on. A crash forgets about a second of grants."),
        };
    }
}
