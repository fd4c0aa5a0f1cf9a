namespace RedisLocking.TestWorker.Migration;

/// <summary>Specifies which lock libraries an application instance uses during a migration.</summary>
public enum Deployment
{
    /// <summary>Uses only the old library.</summary>
    Old,

    /// <summary>Acquires each lock in both libraries.</summary>
    Both,

    /// <summary>Uses only RedisLocking.</summary>
    New,
}
