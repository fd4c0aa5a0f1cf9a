namespace RedisLocking.TestSupport;

/// <summary>One run of a server, from its start to its end. Disposing it ends the server as a crash would.</summary>
internal interface IServerRun : IAsyncDisposable
{
    /// <summary>The process id that the server itself sees.</summary>
    int Id { get; }

    /// <summary>Whether the server has ended.</summary>
    bool HasExited { get; }

    /// <summary>What the server has printed so far.</summary>
    string Log { get; }

    /// <summary>Stops the server where it stands: connections stay open, nothing is answered.</summary>
    void Pause();

    /// <summary>Lets a paused server go on.</summary>
    void Resume();
}
