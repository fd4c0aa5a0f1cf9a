namespace RedisLocking.FaultTests.Timelines;

/// <summary>Specifies the color and legend text of a timeline element. The colors are distinguishable with red-green color blindness.</summary>
internal sealed record MarkStyle(string Class, string Color, string Legend)
{
    public static MarkStyle Wait { get; } = new("wait", "#bbbbbb", "waits");

    public static MarkStyle FailedWait { get; } = new("in-vain", "#777777", "waits without acquiring");

    public static MarkStyle HeldExclusively { get; } = new("alone", "#0072b2", "holds exclusively");

    public static MarkStyle HeldShared { get; } = new("shared", "#56b4e9", "holds with other holders");

    public static MarkStyle Fault { get; } = new("fault", "#e69f00", "a fault");

    public static MarkStyle Lost { get; } = new("lost", "#d55e00", "is notified of a loss");

    public static IReadOnlyList<MarkStyle> All { get; } = [Wait, FailedWait, HeldExclusively, HeldShared, Lost, Fault];
}
