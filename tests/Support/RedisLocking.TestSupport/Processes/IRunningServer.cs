namespace RedisLocking.TestSupport;

/// <summary>Represents a running server. Disposing it terminates the server abruptly, like a crash, except that a Garnet server shuts down normally.</summary>
internal interface IRunningServer : IAsyncDisposable
{
    /// <summary>Gets the process ID that the server reports.</summary>
    int Id { get; }

    /// <summary>Gets a value indicating whether the server has exited.</summary>
    bool HasExited { get; }

    /// <summary>Gets the output of the server so far.</summary>
    string Log { get; }

    /// <summary>Pauses the server. Connections remain open, but receive no replies.</summary>
    void Pause();

    /// <summary>Resumes a paused server.</summary>
    void Resume();
}
