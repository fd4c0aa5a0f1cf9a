using RedisLocking.Cli.Commands;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

public sealed class InterruptionTests
{
    private const int Sigterm = 15;

    [Fact]
    public async Task Signal_cancels_a_running_command_and_sets_the_exit_code()
    {
        using var interruption = new Interruption();

        interruption.Interrupt(Sigterm);

        await interruption.Token.WaitForCancellationAsync();
        interruption.ExitCode.ShouldBe(ExitStatus.Terminated);
    }

    // Signals are delivered on a separate thread, so one can arrive after the command has completed.
    [Fact]
    public void Signal_after_the_command_has_completed_is_ignored()
    {
        var interruption = new Interruption();
        interruption.Dispose();

        interruption.Interrupt(Sigterm);

        interruption.Token.IsCancellationRequested.ShouldBeFalse();
    }
}
