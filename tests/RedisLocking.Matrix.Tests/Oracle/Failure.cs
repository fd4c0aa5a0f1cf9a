using System.Text;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Identifies the invariant that a failure violates.</summary>
internal enum Fault
{
    RunsUnlockedSilently,

    /// <summary>A warning was logged at startup, but <see cref="Allowances"/> requires a lock.</summary>
    RunsUnlockedAfterWarning,
    ConflictIsNot409,
    LockStaysHeld,
    StartFails,
    ResponseChanges,
    OpenApiLosesEntry,
    CallCountChanges,
    RegistrationChanges,
    ComparisonThrows,

    /// <summary>A bug in the matrix: even without RedisLocking, the value of the simplest request doesn't reach the handler.</summary>
    MatrixDoesNotReachHandler,
}

/// <summary>Represents a violated invariant. <paramref name="Request"/> is null if the violation concerns the whole application.</summary>
internal sealed record Failure(Fault Fault, ApplicationCell Application, RequestCell? Request, string Details)
{
    private IEnumerable<Enum> Coordinates =>
        Request?.Coordinates ?? [Application.Routing, Application.Attachment, Application.Pipeline, Application.Binding, Application.Filtering];

    /// <summary>Formats one paragraph for each kind of failure, with the shortest example for each hosting model.</summary>
    public static string Describe(IEnumerable<Failure> failures)
    {
        var kinds =
            from failure in failures
            orderby failure.Details.Length, failure.Details, $"{failure.Request}"
            group failure by (failure.Fault, failure.Application, failure.Request?.Endpoint, failure.Request?.Entrance) into route
            from failure in route
            group failure by (failure.Fault, Cause: failure.GuessCause(route.Select(item => item.Request!))) into kind
            orderby kind.Key.Fault, kind.Count() descending, kind.Key.Cause
            select (kind.Key, Hostings: kind.GroupBy(item => item.Application.Hosting).OrderBy(item => item.Key).ToList());

        var text = new StringBuilder();
        foreach (var (kind, hostings) in kinds)
        {
            text.AppendLine($"== {kind.Fault}, {kind.Cause}: {string.Join(", ", hostings.Select(item => $"{item.Count()} {item.Key}"))}");
            foreach (var hosting in hostings)
                text.AppendLine($"  {hosting.Key}, with {FormatSharedCoordinates(hosting)}").Append(hosting.First().FormatExample());
        }

        return text.ToString();
    }

    /// <summary>Guesses the cause from the simplest request that fails on the same route.</summary>
    private string GuessCause(IEnumerable<RequestCell> failed) => Request switch
    {
        null => "the application",
        _ when failed.Any(item => item is { IsPlain: true, Spelling: Spelling.Documented }) => $"even the plain request, {Application.Attachment}",
        _ when failed.Any(item => item.IsPlain) && Fault is not Fault.ResponseChanges => "another spelling",
        { SecondCarrier: not Carrier.None } when !failed.Any(item => item.Carrier == Request.Carrier && item.SecondCarrier is Carrier.None) => "two values",
        _ => $"a value in {Request.Carrier}",
    };

    private string FormatExample() => string.Concat(
        from line in $"{(object?)Request ?? Application}\n{Details}".Replace("\r\n", "\\r\\n").Split('\n')
        select $"      {(line.Length > 400 ? $"{line[..400]}…" : line)}\n");

    /// <summary>Lists the dimensions in which the failures have at most three values, because these point to the cause.</summary>
    private static string FormatSharedCoordinates(IEnumerable<Failure> failures) => string.Join("; ",
        from coordinate in failures.SelectMany(item => item.Coordinates).Distinct()
        where coordinate is not Hosting
        group coordinate by coordinate.GetType() into dimension
        where dimension.Count() <= 3 && dimension.Count() < Enum.GetValues(dimension.Key).Length
        select string.Join('|', dimension.Order()));
}
