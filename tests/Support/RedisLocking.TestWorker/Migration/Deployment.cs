namespace RedisLocking.TestWorker.Migration;

/// <summary>What a server runs during the migration.</summary>
public enum Deployment
{
    /// <summary>The old library alone.</summary>
    Old,

    /// <summary>Each lock in both libraries.</summary>
    Both,

    /// <summary>RedisLocking alone.</summary>
    New,
}
