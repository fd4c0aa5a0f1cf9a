using System.Text;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Specifies the options of the application, and its state when a request starts.</summary>
[Flags]
internal enum Settings
{
    None = 0,
    RetryingStrategy = 1,
    PooledContexts = 2,
    DatabaseOfTenant = 4,
    NoAutoSavepoints = 8,
    NoAutoDetectChanges = 16,
    AutoTransactionsNever = 32,
    AutoTransactionsAlways = 64,
    ConnectionKeptOpen = 128,
    FenceRowsExist = 256,
}

/// <summary>Represents what one request does before, during and after holding its lock.</summary>
internal sealed record Handler(Mapping Mapping, Settings Settings, IReadOnlyList<Step> Steps)
{
    public bool Has(Settings setting) => Settings.HasFlag(setting);

    public override string ToString()
    {
        var text = new StringBuilder().AppendLine($"// Mapping: {Mapping}. Settings: {Settings}.");
        Print(Steps, "");
        return text.ToString();

        void Print(IReadOnlyList<Step> steps, string indent)
        {
            foreach (var step in steps)
            {
                text.Append(indent).AppendLine(step.Operation.IsBlock ? $"{step} {{" : $"{step};");
                Print(step.Body, indent + "    ");
                if (step.Operation.End is { } end)
                    text.Append(indent).AppendLine(step.FillPlaceholders(end));
            }
        }
    }
}

/// <summary>Represents one step of a handler.</summary>
/// <param name="Operation">What the step does.</param>
/// <param name="Number">The item or the lock that it uses.</param>
/// <param name="IsAsync">Whether it calls the asynchronous methods of EF Core.</param>
/// <param name="Body">The steps inside it, if it is a block.</param>
internal sealed record Step(Operation Operation, int Number, bool IsAsync, IReadOnlyList<Step> Body)
{
    public string FillPlaceholders(string code) =>
        code.Replace("#", $"{Number}", StringComparison.Ordinal).Replace("~", IsAsync ? "Async" : "", StringComparison.Ordinal);

    public override string ToString() => FillPlaceholders(Operation.Code);
}

/// <summary>Represents an operation that a step can perform.</summary>
/// <param name="Code">The text that is printed for it. <c>#</c> is replaced by the step's number, and <c>~</c> by the suffix of an asynchronous method.</param>
/// <param name="RunAsync">Runs the operation, and returns the result that the application would see.</param>
/// <param name="End">The last line of a block. Null for a single statement.</param>
internal sealed record Operation(string Code, Func<Call, Task<object?>> RunAsync, string? End = null)
{
    public bool IsBlock => End is not null;

    public static Operation Statement(string code, Func<Call, Task> runAsync) => new(code, async call =>
    {
        await runAsync(call);
        return null;
    });

    public static Operation Block(string code, string end, Func<Call, Task> runAsync) => Statement(code, runAsync) with { End = end };
}
