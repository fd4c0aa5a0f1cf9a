using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

// This part runs a MediatR request whose behavior stops waiting for the handler. The sender and the handler then take turns on the scoped context.
internal sealed partial class ScenarioRun
{
    private static readonly LockedRequest AbandonedRequest = LockedRequest.Find(Act.SendMutex)!;

    private AbandonedCall? _abandonedCall;
    private Frame? _abandonedFrame;
    private bool _hasTimedOut;

    private async Task SendAndStopWaitingAsync(ScenarioStep step, Frame frame)
    {
        _hasTimedOut = step.Act == Act.SendAndTimeOut;
        _abandonedCall = await AbandonedCall.StartAsync(_scope, AbandonedRequest.Name, _hasTimedOut, () =>
        {
            _abandonedFrame = OnAcquired(AbandonedRequest, frame);
            return RunAsync(step.Body, _abandonedFrame);
        });
    }

    private Task ResumeAbandonedHandlerAsync(ScenarioStep step) => _abandonedCall!.ResumeAsync(() => RunAsync(step.Body, _abandonedFrame!));

    private async Task CompleteAbandonedHandlerAsync()
    {
        if (_abandonedCall is null)
            return;

        await _abandonedCall.CompleteAsync();
        var mayDeferRelease = _sessions is [var scoped] && (HasTransaction || (scoped.HasChanges && !_hasTimedOut));
        if (!mayDeferRelease)
            await Eventually.BecomesTrueAsync(() => !server.Holds(AbandonedRequest.Name), "the lock of the abandoned handler is released");
    }

    // After an abandoned handler has completed, its lock is released in the background, so another run might have no lease to lose at this moment.
    private bool IsReproducible(Visit visit) =>
        _abandonedCall is not { IsCompleted: true } || visit.Kind is not (VisitKind.LossWithoutOtherHolder or VisitKind.LaterHolderAfterLoss);
}
