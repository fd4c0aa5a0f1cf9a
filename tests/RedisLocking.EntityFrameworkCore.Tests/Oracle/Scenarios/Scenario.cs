using System.Text;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Specifies what a step does. Each handler, second context and <c>SqlFence</c> uses a separate row, so their writes never block each other.</summary>
/// <remarks>The order matters, because <see cref="ScenarioStep"/> identifies blocks and tenant switches by their range.</remarks>
internal enum Act
{
    // Statements of EF Core.
    Query,
    FromSql,
    QueryOnReadOnlyConnection,
    LoadAndChange,
    Add,
    SaveChanges,
    ExecuteUpdate,
    ExecuteSql,
    ExecuteSqlWithOwnCommit,

    // Commands on the context's connection, as Dapper sends them.
    DapperQuery,
    DapperExecute,

    // Ways to move the context to the tenant.
    SetConnectionString,
    SetStringOfDbConnection,
    SetSearchPathOrUse,
    SetSearchPathOrUseByDapper,
    SetLocalSearchPath,
    SetConfig,

    // Ways to fill an empty database.
    QueryCatalog,
    Migrate,
    RunCreateScript,
    CreateTables,
    EnsureCreated,

    Throw,

    // Requests, by their lock.
    SendMutex,
    SendOtherMutex,
    SendWrite,
    SendRead,
    SendPermits,
    SendMutexWithMinHold,
    SendPermitsWithMinHold,
    SendFenced,

    // A request whose behavior stops waiting, and what its handler does afterward.
    SendAndReturnEarly,
    SendAndTimeOut,
    ResumeAbandonedHandler,
    CompleteAbandonedHandler,

    // Other blocks.
    Transaction,
    TransactionRolledBack,
    TransactionScope,
    OpenConnection,
    ContextOfFactory,
    ContextOfNewScope,
    SqlFenceOnOwnConnection,
    BackgroundTaskThatSavesLater,
    CatchAndClear,
}

[Flags]
internal enum Setup
{
    None = 0,
    PoolOfOne = 1,
    FenceRowsExist = 2,
    TenantIsEmpty = 4,
}

/// <summary>Represents one step of a scenario.</summary>
/// <param name="Act">What the step does.</param>
/// <param name="IsAsync">Whether it calls the asynchronous methods.</param>
/// <param name="Body">The steps inside it, if it is a block.</param>
internal sealed record ScenarioStep(Act Act, bool IsAsync, IReadOnlyList<ScenarioStep> Body)
{
    public bool IsBlock => Act >= Act.SendMutex;

    public bool SwitchesTenant => Act is >= Act.SetConnectionString and <= Act.SetConfig;

    public override string ToString() => IsAsync ? $"await {Act}" : $"{Act}";
}

/// <summary>Represents what an application does in one scope: its locked requests, and the code around them.</summary>
internal sealed record Scenario(Setup Setup, IReadOnlyList<ScenarioStep> Steps)
{
    public IEnumerable<ScenarioStep> AllSteps => Flatten(Steps);

    public bool Has(Setup setup) => Setup.HasFlag(setup);

    /// <summary>Returns the scenarios that have one step or one setting fewer.</summary>
    public IEnumerable<Scenario> GetSmallerVariants()
    {
        foreach (var steps in GetSmallerVariants(Steps))
            yield return this with { Steps = steps };

        Setup[] removable = [Setup.PoolOfOne, Setup.FenceRowsExist];
        foreach (var setup in removable.Where(Has))
            yield return this with { Setup = Setup & ~setup };
    }

    public override string ToString()
    {
        var text = new StringBuilder().AppendLine($"// Setup: {Setup}.");
        Print(Steps, "");
        return text.ToString();

        void Print(IReadOnlyList<ScenarioStep> steps, string indent)
        {
            foreach (var step in steps)
            {
                text.Append(indent).AppendLine(step.IsBlock ? $"{step} {{" : $"{step};");
                Print(step.Body, indent + "    ");
                if (step.IsBlock)
                    text.Append(indent).AppendLine("}");
            }
        }
    }

    private static IEnumerable<ScenarioStep> Flatten(IReadOnlyList<ScenarioStep> steps) => steps.SelectMany(step => Flatten(step.Body).Prepend(step));

    // Removals come first, because they shrink a scenario the most.
    private static IEnumerable<ScenarioStep[]> GetSmallerVariants(IReadOnlyList<ScenarioStep> steps)
    {
        for (var index = 0; index < steps.Count; index++)
            yield return Replace(steps, index, []);

        for (var index = 0; index < steps.Count; index++)
        {
            foreach (var replacement in GetReplacements(steps[index]))
                yield return Replace(steps, index, replacement);
        }
    }

    private static IEnumerable<IReadOnlyList<ScenarioStep>> GetReplacements(ScenarioStep step)
    {
        if (step.Body.Count == 0)
            yield break;

        yield return step.Body;
        foreach (var body in GetSmallerVariants(step.Body))
            yield return [step with { Body = body }];
    }

    private static ScenarioStep[] Replace(IReadOnlyList<ScenarioStep> steps, int index, IReadOnlyList<ScenarioStep> replacement) =>
        [.. steps.Take(index), .. replacement, .. steps.Skip(index + 1)];
}
