using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Oracle;

namespace RedisLocking.Matrix.Tests;

/// <summary>
/// Runs each generated application with and without RedisLocking, and compares the results. <see cref="Allowances"/> lists the permitted differences.
/// </summary>
[Tier.System, CpuIntensive]
public sealed class MatrixTests(MatrixRun run, ITestOutputHelper output) : IClassFixture<MatrixRun>
{
    private static readonly Type[] EndpointDimensions =
    [
        typeof(Hosting), typeof(Routing), typeof(Attachment), typeof(Pipeline), typeof(Binding), typeof(Filtering), typeof(Container),
        typeof(EndpointCode), typeof(Shape), typeof(BodyModel), typeof(Kind), typeof(WhenMissing), typeof(Accepts), typeof(ReturnValue), typeof(Entrance),
    ];

    [Fact]
    public void No_handler_runs_with_a_value_whose_lock_is_held_elsewhere() => ShouldNotFind(Fault.RunsUnlockedSilently);

    [Fact]
    public void No_handler_runs_without_a_lock_if_its_value_is_missing_or_null() => ShouldNotFind(Fault.RunsWithoutValue);

    [Fact]
    public void Asynchronous_validator_runs_under_the_lock_of_the_value_that_the_handler_receives() => ShouldNotFind(Fault.ValidatesUnlocked);

    [Fact]
    public void Handler_runs_unlocked_after_a_startup_warning_only_in_permitted_cases() => ShouldNotFind(Fault.RunsUnlockedAfterWarning);

    [Fact]
    public void A_held_lock_results_in_409_and_a_request_releases_its_lock() => ShouldNotFind(Fault.ConflictIsNot409, Fault.LockStaysHeld);

    [Fact]
    public void Startup_fails_only_for_an_incomplete_ForRoute_call() => ShouldNotFind(Fault.StartFails);

    [Fact]
    public void Uncontended_request_receives_the_same_response_as_without_the_library() => ShouldNotFind(Fault.ResponseChanges);

    [Fact]
    public void Conventions_and_filter_factories_run_as_often_as_without_the_library() => ShouldNotFind(Fault.CallCountChanges);

    [Fact]
    public void Setup_adds_only_documented_framework_services_and_keeps_existing_registrations() => ShouldNotFind(Fault.RegistrationChanges);

    [Fact]
    public void The_OpenAPI_document_only_gains_entries() => ShouldNotFind(Fault.OpenApiLosesEntry);

    [Fact]
    public void Every_value_of_every_matrix_dimension_reaches_a_handler()
    {
        output.WriteLine(run.Summary);

        ShouldNotFind(Fault.ComparisonThrows, Fault.MatrixDoesNotReachHandler);
        GetValues([.. EndpointDimensions, typeof(Carrier), typeof(Spelling)]).Except(run.Report.CoordinatesThatRan).ShouldBeEmpty();
    }

    [Fact]
    public void Every_endpoint_variant_is_tested_with_a_conflict() =>
        GetValues(EndpointDimensions).Except(run.Report.CoordinatesThatConflicted).ShouldBeEmpty();

    private static IEnumerable<Enum> GetValues(Type[] dimensions) => dimensions.SelectMany(dimension => Enum.GetValues(dimension).Cast<Enum>());

    private void ShouldNotFind(params Fault[] faults)
    {
        var description = Failure.Describe(run.Report.Failures.Where(failure => faults.Contains(failure.Fault)));
        if (description.Length > 0)
            Assert.Fail($"{run.Seeds}\n{description}");
    }
}
