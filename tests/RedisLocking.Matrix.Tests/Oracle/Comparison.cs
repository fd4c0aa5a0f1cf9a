using System.Reflection;
using System.Text.Json.Nodes;
using RedisLocking.Matrix.Tests.Applications;
using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Handlers;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Plays a plan without RedisLocking and then with it, and checks both invariants.</summary>
internal sealed class Comparison(Plan plan, Report report)
{
    private readonly List<(RequestCell Cell, WrittenRequest Request, Answer Alone)> _exchanges = [];
    private JsonNode? _document;

    public async Task RunAsync()
    {
        var handlers = HandlerCompiler.Compile(plan.Endpoints);
        await RunAloneAsync(handlers);

        await using var locked = new RunningApplication(plan, handlers, locks: true);
        if (!await TryStartAsync(locked))
            return;

        foreach (var (cell, request, alone) in _exchanges)
        {
            var value = alone.Runs is [var only] ? Values.InName(only, cell) : null;
            var free = await locked.SendAsync(request);
            report.CountRequest();
            if ((alone.IsAccepted || cell.Endpoint.RefusesNothing) && !free.Matches(alone))
                JudgeOtherAnswer(cell, value, free, $"{request}\nalone: {alone}\nlocked: {free}");

            // A name of that length cannot be held without AddRedisLocks.
            if (value is { Length: < 1000 } || (value is not null && plan.Application.IsRecommended))
                await ContendAsync(locked, cell, request, value, free);
        }

        if (_document is not null)
        {
            foreach (var loss in OpenApiLosses.Find(_document, JsonNode.Parse(await locked.GetOpenApiAsync())))
                report.Fail(Fault.OpenApiLosesEntry, plan.Application, loss);
        }
    }

    private async Task RunAloneAsync(Assembly handlers)
    {
        await using var application = new RunningApplication(plan, handlers, locks: false);
        await application.StartAsync();
        foreach (var cell in plan.Requests)
        {
            var request = new WrittenRequest(cell);
            var answer = await application.SendAsync(request);
            report.CountCell(cell, hasRun: answer.Runs.Length > 0);
            if (answer.IsAccepted || answer.Runs.Length > 0 || cell.Endpoint.RefusesNothing)
                _exchanges.Add((cell, request, answer));
            if (IsPlainest(cell) && (answer.Runs is not [var value] || Values.InName(value, cell) is null))
                report.Fail(Fault.MatrixDoesNotReachHandler, cell, $"{request}\nalone: {answer}");
        }

        if (plan.Application.HasOpenApi)
            _document = JsonNode.Parse(await application.GetOpenApiAsync());
    }

    private async Task<bool> TryStartAsync(RunningApplication locked)
    {
        try
        {
            await locked.StartAsync();
            return true;
        }
        catch (Exception failure)
        {
            if (Allowances.MayStopStart(plan.Application, failure))
                report.Allow("the start fails: a second route that ForRoute does not name");
            else
                report.Fail(Fault.StartFails, plan.Application, failure.Message);
            return false;
        }
    }

    private void JudgeOtherAnswer(RequestCell cell, string? value, Answer free, string details)
    {
        if (Allowances.ForcedRefusal(cell, value, free) is { } reason)
            report.Allow($"refused: {reason}");
        else
            report.Fail(Fault.AnswerChanges, cell, details);
    }

    private async Task ContendAsync(RunningApplication locked, RequestCell cell, WrittenRequest request, string value, Answer free)
    {
        var name = value.Length < 1000 ? LockName.Format($"v:{value}") : LockTemplate.Parse("v:{value}").FormatAnyValue(value);
        await using var lease = await locked.Locks.Mutex(name).TryAcquireAsync();
        if (lease is null)
        {
            report.Fail(Fault.LockStaysHeld, cell, $"{request}\nafter: {free}");
            return;
        }

        var held = await locked.SendAsync(request);
        report.CountRequest();
        var details = $"{request}\nwhile {name} is free: {free}\nwhile it is held: {held}";
        if (held.Runs.Length > 0)
            JudgeUnlockedRun(cell, locked.Log, details);
        else if (held.Status == 409)
            report.CountConflict(cell);
        else if (free.IsAccepted)
            report.Fail(Fault.ConflictIsNot409, cell, details);
    }

    private void JudgeUnlockedRun(RequestCell cell, StartLog log, string details)
    {
        if (Allowances.Notice(cell, log) is not { } notice)
            report.Fail(Fault.RunsUnlockedSilently, cell, details);
        else if (Allowances.ReasonForNotice(cell, notice) is { } reason)
            report.Allow($"unlocked after a notice: {reason}");
        else
            report.Fail(Fault.RunsUnlockedAfterWarning, cell, $"{details}\nthe start: {notice.Text}");
    }

    /// <summary>Whether every framework must give the value to its handler. By default, JSON has an enumeration only as a number.</summary>
    private static bool IsPlainest(RequestCell cell) =>
        cell.IsPlain && cell.Spelling == (cell is { Carrier: Carrier.Json, Endpoint.Kind: Kind.Enumeration } ? Spelling.Unusual : Spelling.Documented);
}
