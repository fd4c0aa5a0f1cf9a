namespace RedisLocking.FaultTests.Timelines;

/// <summary>Specifies the color and legend text of a timeline element. The colors are distinguishable with red-green color blindness.</summary>
internal sealed record Look(string Class, string Colour, string Legend)
{
    public static Look Wait { get; } = new("wait", "#bbbbbb", "waits");

    public static Look WaitInVain { get; } = new("in-vain", "#777777", "waits without acquiring");

    public static Look HeldAlone { get; } = new("alone", "#0072b2", "holds exclusively");

    public static Look HeldWithOthers { get; } = new("shared", "#56b4e9", "holds with other holders");

    public static Look Fault { get; } = new("fault", "#e69f00", "a fault");

    public static Look Lost { get; } = new("lost", "#d55e00", "is notified of a loss");

    public static IReadOnlyList<Look> All { get; } = [Wait, WaitInVain, HeldAlone, HeldWithOthers, Lost, Fault];
}
