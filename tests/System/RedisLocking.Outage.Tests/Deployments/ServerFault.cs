namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Specifies a fault of a <see cref="Deployment"/>. No fault loses data.</summary>
internal enum ServerFault
{
    /// <summary>The server closes the connections of its clients repeatedly, and accepts new ones.</summary>
    Reset,

    /// <summary>The server saves its data and exits, and is started again.</summary>
    Restart,

    /// <summary>The server's process is paused, and then resumes.</summary>
    Pause,

    /// <summary>The primary and its replica swap their roles.</summary>
    PlannedFailover,

    /// <summary>The server stops responding without closing its connections, and other servers take over.</summary>
    SilentFailover,
}
