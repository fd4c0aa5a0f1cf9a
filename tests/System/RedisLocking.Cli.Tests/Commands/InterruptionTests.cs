using RedisLocking.Cli.Commands;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

public sealed class InterruptionTests
{
    [Fact]
    public async Task Interrupt_RunningCommand_CancelsItAndSetsTheExitCode()
    {
        using var interruption = new Interruption();

        interruption.Interrupt(15);

        await interruption.Token.WaitForCancellationAsync();
        interruption.ExitCode.ShouldBe(143);
    }

    // Signals are delivered on a separate thread, so one can arrive after the command has completed.
    [Fact]
    public void Interrupt_CompletedCommand_DoesNothing()
    {
        var interruption = new Interruption();
        interruption.Dispose();

        interruption.Interrupt(15);

        interruption.Token.IsCancellationRequested.ShouldBeFalse();
    }
}
