using System.Text;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>Identifies the invariant that a failure violates.</summary>
internal enum Fault
{
    RunsUnlockedSilently,

    /// <summary>The handler received no value, and held neither the default's lock nor another one.</summary>
    RunsWithoutValue,

    /// <summary>A warning was logged at startup, but <see cref="Allowances"/> requires a lock.</summary>
    RunsUnlockedAfterWarning,

    /// <summary>The handler held the lock of its value, but its validator didn't.</summary>
    ValidatesUnlocked,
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
    private const int MaxExampleLineLength = 400;
    private const int MaxSharedValues = 3;

    private IEnumerable<Enum> Coordinates =>
        Request?.Coordinates
        ?? [Application.Routing, Application.Attachment, Application.Pipeline, Application.Binding, Application.Filtering, Application.Code];

    /// <summary>Formats one paragraph for each kind of failure, with the shortest example for each hosting model.</summary>
    public static string Describe(IEnumerable<Failure> failures)
    {
        var categories = GuessCauses(failures)
            .GroupBy(guess => (guess.Failure.Fault, guess.Cause), guess => guess.Failure)
            .OrderBy(category => category.Key.Fault)
            .ThenByDescending(category => category.Count())
            .ThenBy(category => category.Key.Cause);

        var text = new StringBuilder();
        foreach (var category in categories)
        {
            var hostings = category.GroupBy(failure => failure.Application.Hosting).OrderBy(hosting => hosting.Key).ToList();
            var counts = string.Join(", ", hostings.Select(hosting => $"{hosting.Count()} {hosting.Key}"));
            text.AppendLine($"== {category.Key.Fault}, {category.Key.Cause}: {counts}");
            foreach (var hosting in hostings)
                text.AppendLine($"  {hosting.Key}, with {FormatSharedCoordinates(hosting)}").Append(hosting.First().FormatExample());
        }

        return text.ToString();
    }

    /// <summary>Pairs each failure with its probable cause. Routes, and the failures of each route, are ordered by their shortest details.</summary>
    private static IEnumerable<(Failure Failure, string Cause)> GuessCauses(IEnumerable<Failure> failures) =>
        from failure in failures
        orderby failure.Details.Length, failure.Details, $"{failure.Request}"
        group failure by (failure.Fault, failure.Application, failure.Request?.Endpoint, failure.Request?.Entrance) into failuresOfRoute
        from failure in failuresOfRoute
        select (failure, failure.GuessCause(failuresOfRoute.Select(item => item.Request!)));

    /// <summary>Guesses the cause from the simplest request that fails on the same route.</summary>
    private string GuessCause(IEnumerable<RequestCell> failedRequests)
    {
        if (Request is not { } request)
            return "the application";
        if (failedRequests.Any(other => other is { IsPlain: true, Spelling: Spelling.Documented }))
            return $"even the plain request, {Application.Attachment}";
        if (failedRequests.Any(other => other.IsPlain) && Fault is not Fault.ResponseChanges)
            return "another spelling";

        var failsWithOneValue = failedRequests.Any(other => other.Carrier == request.Carrier && other.SecondCarrier is Carrier.None);
        return request.SecondCarrier is not Carrier.None && !failsWithOneValue ? "two values" : $"a value in {request.Carrier}";
    }

    private string FormatExample()
    {
        var subject = Request?.ToString() ?? Application.ToString();

        // The line breaks of a multipart body are escaped, so that each request stays on one line.
        var lines = $"{subject}\n{Details}".Replace("\r\n", "\\r\\n").Split('\n');
        return string.Concat(lines.Select(line => $"      {Truncate(line)}\n"));
    }

    private static string Truncate(string line) => line.Length > MaxExampleLineLength ? $"{line[..MaxExampleLineLength]}…" : line;

    /// <summary>Lists the dimensions in which the failures have only a few of the possible values, because these point to the cause.</summary>
    private static string FormatSharedCoordinates(IEnumerable<Failure> failures) => string.Join("; ",
        from coordinate in failures.SelectMany(item => item.Coordinates).Distinct()
        where coordinate is not Hosting
        group coordinate by coordinate.GetType() into dimension
        where dimension.Count() <= MaxSharedValues && dimension.Count() < Enum.GetValues(dimension.Key).Length
        select string.Join('|', dimension.Order()));
}
