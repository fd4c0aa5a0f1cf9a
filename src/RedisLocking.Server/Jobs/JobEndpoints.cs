using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Events;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Reserve;

namespace RedisLocking.Server.Jobs;

/// <summary><c>/v1/jobs</c> and <c>/v1/leases/{lease}/job</c>: runs work once for each occurrence, under a lease of the mutex with the job's name.</summary>
internal static class JobEndpoints
{
    /// <summary>The policy for reading a job. A host that runs the job reads it before it waits for the lock.</summary>
    public const string LockOrRead = $"{Scopes.Lock} or {Scopes.Read}";

    public static void MapJobs(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Jobs");
        routes.MapGet("/jobs/{**name}", FindAsync).WithName("getJob").RequireAuthorization(LockOrRead)
            .WithSummary("Returns the progress of a job, also of one that has never run.").Produces<JobAnswer>().Problems(StatusCodes.Status400BadRequest);

        var held = routes.MapGroup("/leases/{lease}/job").RequireAuthorization(Scopes.Lock)
            .Problems(StatusCodes.Status400BadRequest, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType);
        held.MapPost("/begin", BeginAsync).WithName("beginJob").WithMetadata(new QueryNames("application", "schedule"))
            .WithSummary("Begins an attempt to run an occurrence, unless it must not run.").WithDescription("A request that is sent again gets the same attempt.")
            .Accepts<BeginJobBody>("application/json").Produces<JobStartAnswer>().Problems(StatusCodes.Status410Gone, StatusCodes.Status507InsufficientStorage);
        held.MapPost("/complete", CompleteAsync).WithName("completeJob")
            .WithSummary("Records an occurrence as complete, if the lease still holds the mutex.").WithDescription("After a `503`, send it again while the lease lasts.")
            .Accepts<OccurrenceBody>("application/json").Produces(StatusCodes.Status204NoContent).Problems(StatusCodes.Status410Gone, StatusCodes.Status507InsufficientStorage);
        held.MapPost("/cancel", CancelAsync).WithName("cancelJob")
            .WithSummary("Takes back an attempt that was stopped from outside, so that it does not count.")
            .Accepts<CancelJobBody>("application/json").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> FindAsync(HttpContext context, RequestedLock requested, ILockProvider locks) =>
        context.User.MayUse(requested.Name.Value)
            ? TypedResults.Ok(JobAnswer.Of(requested.Name, await JobRecords.Of(locks).ReadAsync(requested.Name, context.RequestAborted)))
            : ServiceProblems.OtherPrefix();

    // The scheduler is in the query, because a replica of an earlier version would refuse a body with more members.
    private static async Task<IResult> BeginAsync(
        HttpContext context, string lease, string? application, string? schedule, ILockProvider locks, LockEvents events)
    {
        var found = FindMutex(context, locks, lease);
        var scheduler = ReadScheduler(application, schedule);
        var body = await JsonRequestBody.RequireAsync(context, JobsJson.Default.BeginJobBody, $"a JSON object with occurrence, {OccurrenceBody.Form}, and optionally maxAttempts, a whole number");
        var (occurrence, maxAttempts) = (body.ReadOccurrence(), Positive("maxAttempts", body.MaxAttempts ?? JobOptions.DefaultMaxAttempts));
        try
        {
            var start = await WriteAsync(
                context, locks, found.Name, records => records.BeginAsync(JobLease.Of(found), occurrence, maxAttempts, scheduler, context.RequestAborted));
            return TypedResults.Ok(JobStartAnswer.Of(start));
        }
        catch (LockLostException)
        {
            return events.Gone(found);
        }
    }

    private static async Task<IResult> CompleteAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var found = FindMutex(context, locks, lease);
        var occurrence = (await JsonRequestBody.RequireAsync(context, JobsJson.Default.OccurrenceBody, $"a JSON object with occurrence, {OccurrenceBody.Form}")).ReadOccurrence();

        // The work is done, so it is recorded even if the client hangs up.
        return await WriteAsync(context, locks, found.Name, records => records.CompleteAsync(JobLease.Of(found), occurrence, CancellationToken.None))
            ? TypedResults.NoContent()
            : events.Gone(found);
    }

    private static async Task<IResult> CancelAsync(HttpContext context, string lease, ILockProvider locks)
    {
        var found = FindMutex(context, locks, lease);
        var body = await JsonRequestBody.RequireAsync(context, JobsJson.Default.CancelJobBody, "a JSON object with attempt, a whole number");
        await JobRecords.Of(locks).CancelAsync(JobLease.Of(found), Positive("attempt", body.Attempt), CancellationToken.None);
        return TypedResults.NoContent();
    }

    /// <summary>The record of a new job lasts for over a year, so it needs room as a value does. A job that has one goes on like a lock.</summary>
    private static async Task<T> WriteAsync<T>(HttpContext context, ILockProvider locks, LockName name, Func<IJobRecords, ValueTask<T>> write)
    {
        var records = JobRecords.Of(locks);
        using var admitted = context.RequestServices.GetService<LockReserve>() is { } reserve && await records.ReadAsync(name, CancellationToken.None) is { LastStarted: null }
            ? await reserve.AdmitAsync(new Growth(Growth.OfKey(name.Value)), context.RequestAborted)
            : null;
        try
        {
            return await write(records);
        }
        catch (ArgumentOutOfRangeException occurrence)
        {
            throw ProblemException.BadRequest(occurrence);
        }
    }

    private static IDetachedLease FindMutex(HttpContext context, ILockProvider locks, string lease)
    {
        var found = LeaseEndpoints.Find(locks, lease, "The path does not contain the handle of a lease.");
        if (!context.User.MayUse(found.Name.Value))
            throw ProblemException.OtherPrefix();
        return found.Parts.Count == 0 && KindSuffix.TypeOf(found.LeaseId) == LockType.Mutex
            ? found
            : throw ProblemException.BadRequest("A job runs under the lease of one mutex. Take the lock with the job's name, without mode and permits.");
    }

    private static JobScheduler? ReadScheduler(string? application, string? schedule)
    {
        if (application is null)
            return schedule is null ? null : throw ProblemException.BadRequest("schedule needs application.");
        try
        {
            return new JobScheduler(application) { Schedule = schedule };
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake);
        }
    }

    private static int Positive(string field, int number) => number >= 1 ? number : throw ProblemException.BadRequest($"{field} must be 1 or more.");
}
