using CsCheck;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>
/// Generates the scenario for a seed. It can generate steps on which plain EF Core would deadlock, because <see cref="ScenarioRun"/> skips those.
/// </summary>
/// <remarks>Each private method that returns steps is a grammar rule. In a pair of a number and a choice, the number is the weight of that choice.</remarks>
internal sealed class ScenarioGenerator
{
    private readonly PCG _random;
    private readonly Provider _provider;

    private ScenarioGenerator(Provider provider, int seed)
    {
        _provider = provider;
        _random = SeededRandom.Create(stream: 2, seed);
    }

    // A weight of zero excludes a choice that the provider doesn't support.
    private int ServerWeight => _provider == Provider.Sqlite ? 0 : 1;

    private int PostgreSqlWeight => _provider == Provider.PostgreSql ? 1 : 0;

    public static Scenario Generate(Provider provider, int seed) => new ScenarioGenerator(provider, seed).Generate();

    private Scenario Generate()
    {
        var poolSetup = Pick((2, Setup.None), (ServerWeight, Setup.PoolOfOne));
        var fenceSetup = Pick((1, Setup.None), (1, Setup.FenceRowsExist));
        var setup = poolSetup | fenceSetup;

        // Creating tables takes as long as ten other scenarios, so it is rare.
        return _random.Next(40) switch
        {
            0 => new Scenario(setup | Setup.TenantIsEmpty, NewTenant()),
            1 or 2 when _provider != Provider.Sqlite => new Scenario(setup | Setup.PoolOfOne, ContextsInTurn()),
            >= 35 => new Scenario(setup, Caller(Abandoning)),
            _ => new Scenario(setup, OneOf((10, () => Caller(Requests)), (4, Tenant), (2, Fenced), (2, Series))),
        };
    }

    private ScenarioStep[] Caller(Func<ScenarioStep[]> requests) =>
    [
        .. OneOf((3, Nothing), (1, Statement)),
        .. OneOf(
            (6, requests),
            (4, () => InTransaction([.. requests(), .. Maybe(LateSave)])),
            (1, () => Step(Act.OpenConnection, requests()))),
        .. OneOf((1, Nothing), (3, LateSave)),
    ];

    private ScenarioStep[] Requests() => OneOf(
        (5, () => Send(depth: 2)),
        (2, () => [.. Send(depth: 1), .. Send(depth: 1)]),
        (1, () => Step(Act.CatchAndClear, Send(depth: 2))));

    // The handler can change the context before and after its sender continues, and can complete before or after the sender's save.
    private ScenarioStep[] Abandoning()
    {
        return
        [
            .. Step(PickAny(Act.SendAndReturnEarly, Act.SendAndTimeOut), HandlerWork()),
            .. Maybe(() => Step(Act.ResumeAbandonedHandler, HandlerWork())),
            .. Maybe(Change),
            .. Maybe(() => Step(Act.CompleteAbandonedHandler)),
        ];

        ScenarioStep[] HandlerWork() => [.. Maybe(SavedStatement), .. OneOf((3, Change), (1, Nothing))];
    }

    private ScenarioStep[] LateSave() => OneOf((3, Save), (1, () => InTransaction(Save())));

    private ScenarioStep[] Send(int depth) => Step(AnyLock(), [.. Body(depth, max: 3), .. OneOf((2, Nothing), (1, Change))]);

    private Act AnyLock() => Pick(
        (10, Act.SendMutex), (4, Act.SendOtherMutex), (3, Act.SendWrite), (2, Act.SendRead), (1, Act.SendPermits), (1, Act.SendMutexWithMinHold),
        (1, Act.SendPermitsWithMinHold));

    private ScenarioStep[] Body(int depth, int max) => Repeat(1, max, () => depth == 0 ? Statement() : OneOf(
        (12, Statement),
        (3, () => InTransaction(Body(depth - 1, 2))),
        (3, () => SecondContext(Body(depth - 1, 2))),
        (2, () => Send(depth - 1)),
        (2, () => Step(Act.SqlFenceOnOwnConnection, Maybe(() => Body(depth - 1, 2)))),
        (2, () => Step(Act.BackgroundTaskThatSavesLater, [.. Maybe(Statement), .. Maybe(Change)])),
        (1, () => Step(Act.OpenConnection, Body(depth - 1, 2))),
        (1, () => Step(Act.CatchAndClear, [.. Body(depth - 1, 2), .. Maybe(() => Step(Act.Throw))]))));

    private ScenarioStep[] Statement() => OneOf(
        (30, SavedStatement),
        (3, Change),
        (1, Save),
        (1, () => Step(Act.Throw)),
        (1, () => Step(Act.ExecuteSqlWithOwnCommit)),
        (1, () => [.. Step(Act.QueryOnReadOnlyConnection), .. Write()]));

    private ScenarioStep[] SavedStatement() => OneOf((2, Read), (3, Write), (2, () => [.. Read(), .. Write()]));

    private ScenarioStep[] Read() => Step(Pick((3, Act.Query), (1, Act.FromSql), (2, Act.DapperQuery)));

    private ScenarioStep[] Write() => OneOf(
        (1, () => [.. Change(), .. Save()]),
        (1, () => Step(PickAny(Act.ExecuteUpdate, Act.ExecuteSql, Act.DapperExecute))));

    private ScenarioStep[] Change() => Step(Pick((4, Act.LoadAndChange), (1, Act.Add)));

    private ScenarioStep[] Save() => Step(Act.SaveChanges);

    private ScenarioStep[] SecondContext(ScenarioStep[] body) => Step(PickAny(Act.ContextOfFactory, Act.ContextOfNewScope), body);

    private ScenarioStep[] InTransaction(ScenarioStep[] body) =>
        Step(Pick((4, Act.Transaction), (1, Act.TransactionRolledBack), (3 * ServerWeight, Act.TransactionScope)), body);

    private ScenarioStep[] Tenant()
    {
        var tenantSwitch = Pick(
            (2, Act.SetConnectionString), (3, Act.SetStringOfDbConnection), (3 * ServerWeight, Act.SetSearchPathOrUse),
            (ServerWeight, Act.SetSearchPathOrUseByDapper), (3 * PostgreSqlWeight, Act.SetLocalSearchPath), (2 * PostgreSqlWeight, Act.SetConfig));
        ScenarioStep[] work = [.. Read(), .. Body(depth: 1, max: 1), .. Write()];
        ScenarioStep[] send = OneOf(
            (4, () => Step(Act.SendMutex, [.. Maybe(Read), .. InSwitchedSession([.. Maybe(Read), .. Step(tenantSwitch), .. work])])),
            (2, () => InSwitchedSession(Step(Act.SendMutex, [.. Maybe(Read), .. Step(tenantSwitch), .. work]))),
            (1, () => InSwitchedSession([.. Step(tenantSwitch), .. Step(Act.SendMutex, work)])));
        return [.. send, .. Maybe(LateSave)];

        // A schema that SQL has selected applies only to its transaction or its open connection.
        ScenarioStep[] InSwitchedSession(ScenarioStep[] steps) => tenantSwitch switch
        {
            Act.SetConnectionString or Act.SetStringOfDbConnection => steps,
            Act.SetLocalSearchPath => InTransaction(steps),
            _ => OneOf((1, () => InTransaction(steps)), (2, () => Step(Act.OpenConnection, steps))),
        };
    }

    // Generates only the steps whose behavior [Fenced] must not change. HandlerGenerator covers the rest.
    private ScenarioStep[] Fenced()
    {
        var body = Repeat(1, 4, () => OneOf(
            (6, SavedStatement),
            (1, () => Step(PickAny(Act.SendOtherMutex, Act.SendWrite, Act.SendPermits), SavedStatement())),
            (1, () => Repeat(2, 3, () => Step(Act.SendPermitsWithMinHold, Maybe(SavedStatement)))),
            (1, () => Step(Act.BackgroundTaskThatSavesLater, Change()))));
        var send = Step(Act.SendFenced, body);
        return
        [
            .. OneOf((3, Nothing), (1, () => Step(PickAny(Act.SetConnectionString, Act.SetStringOfDbConnection)))),
            .. OneOf((3, () => send), (1, () => InTransaction(send)), (1, () => Step(Act.OpenConnection, send))),
        ];
    }

    // Consecutive requests for one lock encounter the leases that the previous ones have left held.
    private ScenarioStep[] Series()
    {
        var locks = PickAny<Act[]>(
            [Act.SendPermitsWithMinHold], [Act.SendPermitsWithMinHold], [Act.SendMutexWithMinHold], [Act.SendRead, Act.SendWrite], [Act.SendPermits],
            [Act.SendMutex, Act.SendOtherMutex]);
        var sends = Repeat(3, 4, () => Step(PickAny(locks), Maybe(Statement)));
        return [.. OneOf((3, () => InTransaction(sends)), (1, () => sends)), .. Maybe(LateSave)];
    }

    private ScenarioStep[] ContextsInTurn()
    {
        ScenarioStep[] work = [.. SavedStatement(), .. SecondContext(SavedStatement()), .. Maybe(SavedStatement)];
        return OneOf(
            (2, () => Step(Act.SendMutex, Step(Act.TransactionScope, work))),
            (1, () => Step(Act.TransactionScope, [.. Maybe(Read), .. Step(Act.SendMutex, work)])));
    }

    private ScenarioStep[] NewTenant()
    {
        ScenarioStep[] create = OneOf(
            (3, () => Step(Act.Migrate)), (1, () => Step(Act.EnsureCreated)), (2, () => Step(PickAny(Act.RunCreateScript, Act.CreateTables))),
            (1, () => Step(Act.Transaction, Step(PickAny(Act.RunCreateScript, Act.CreateTables)))));
        ScenarioStep[] work = [.. Maybe(() => Step(Act.QueryCatalog)), .. create, .. Maybe(SavedStatement)];
        return OneOf(
            (1, () => [.. Step(Act.SetConnectionString), .. Step(Act.SendMutex, work)]),
            (1, () => Step(Act.SendMutex, [.. Maybe(Read), .. Step(Act.SetConnectionString), .. work])));
    }

    private static ScenarioStep[] Nothing() => [];

    private ScenarioStep[] Step(Act act, ScenarioStep[]? body = null) => [new ScenarioStep(act, IsAsync: _random.Next(2) == 0, body ?? [])];

    private ScenarioStep[] Maybe(Func<ScenarioStep[]> steps) => OneOf((1, steps), (1, Nothing));

    private ScenarioStep[] Repeat(int min, int max, Func<ScenarioStep[]> steps)
    {
        var count = min + (int)_random.Next((uint)(max - min + 1));
        return [.. Enumerable.Range(0, count).SelectMany(_ => steps())];
    }

    private ScenarioStep[] OneOf(params (int Weight, Func<ScenarioStep[]> Steps)[] choices) => Pick(choices)();

    private T PickAny<T>(params T[] choices) => choices[_random.Next((uint)choices.Length)];

    private T Pick<T>(params (int Weight, T Value)[] choices) =>
        PickAny([.. choices.SelectMany(choice => Enumerable.Repeat(choice.Value, choice.Weight))]);
}
