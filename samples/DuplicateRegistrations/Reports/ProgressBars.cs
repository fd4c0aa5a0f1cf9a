using Spectre.Console;

namespace DuplicateRegistrations.Reports;

/// <summary>Displays a progress bar for each run.</summary>
internal sealed class ProgressBars : IJobProgress
{
    private readonly IAnsiConsole _console;
    private readonly ProgressTask _withoutLock;
    private readonly ProgressTask _withLock;

    private ProgressBars(IAnsiConsole console, ProgressContext context, int users)
    {
        _console = console;
        _withoutLock = context.AddTask("without the lock", autoStart: false, maxValue: users);
        _withLock = context.AddTask("with the lock", autoStart: false, maxValue: users);
    }

    /// <summary>Runs <paramref name="job"/> while displaying the progress bars.</summary>
    public static Task<T> ShowAsync<T>(IAnsiConsole console, int users, Func<IJobProgress, Task<T>> job) =>
        console.Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new ElapsedTimeColumn(), new SpinnerColumn())
            .StartAsync(context => job(new ProgressBars(console, context, users)));

    public void ReportMessage(string message) => _console.MarkupLineInterpolated($"{message}");

    public void ReportWithoutLock(int usersDone) => Show(_withoutLock, usersDone);

    public void ReportWithLock(int usersDone) => Show(_withLock, usersDone);

    private static void Show(ProgressTask bar, int usersDone)
    {
        if (!bar.IsStarted)
            bar.StartTask();
        bar.Value = usersDone;
    }
}

/// <summary>Ignores progress updates, so that the output contains only the JSON result.</summary>
internal sealed class NoProgress : IJobProgress
{
    public void ReportMessage(string message)
    {
    }

    public void ReportWithoutLock(int usersDone)
    {
    }

    public void ReportWithLock(int usersDone)
    {
    }
}
