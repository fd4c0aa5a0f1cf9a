namespace RedisLocking.FaultTests.Histories;

/// <summary>Describes how a lock is held. Each name is used for one lock type, so readers conflict only with writers, and permits only with permits.</summary>
/// <param name="DisplayName">The display name.</param>
/// <param name="MaxHolders">The maximum number of concurrent holders of this type.</param>
/// <param name="IsExclusive">Whether the holder excludes all other holders.</param>
internal sealed record HeldAs(string DisplayName, int MaxHolders, bool IsExclusive)
{
    public static HeldAs Mutex { get; } = new("mutex", MaxHolders: 1, IsExclusive: true);

    public static HeldAs Writer { get; } = new("writer", MaxHolders: 1, IsExclusive: true);

    public static HeldAs Reader { get; } = new("reader", MaxHolders: int.MaxValue, IsExclusive: false);

    public static HeldAs OnePermitOf(int permits) => new($"one permit of {permits}", MaxHolders: permits, IsExclusive: false);

    public override string ToString() => DisplayName;
}
