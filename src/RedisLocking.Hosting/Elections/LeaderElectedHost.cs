using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;
using RedisLocking.Lifetimes;
using RedisLocking.Retries;

namespace RedisLocking.Elections;

/// <summary>Campaigns as long as the application runs, and runs the service while this server leads.</summary>
/// <param name="election">The candidate.</param>
/// <param name="options">The options.</param>
/// <param name="service">The service that runs on the leader.</param>
/// <param name="status">Receives the current state.</param>
/// <param name="application">The events of the application.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
/// <remarks>
/// <code>
///   campaign ──────────► lead: the service runs
///      ▲  │ cannot            │ ended, failed        │ lost                  │ the application stops
///      │  ▼                   ▼                      ▼                       ▼
///      └─ pause ◄──────── resign       its end is awaited, then campaign   its end is awaited, then resign
/// </code>
/// </remarks>
internal sealed class LeaderElectedHost(
    FromProvider<IElection> election,
    LeaderElectionOptions options,
    ILeaderElectedService service,
    LeadershipStatus status,
    IHostApplicationLifetime? application,
    TimeProvider time,
    ILogger logger)
    : ApplicationService(application, options.WaitsForApplicationStart, time)
{
    private readonly string _name = service.GetType().Name;
    private readonly Backoff _backoff = new();

    protected override Task CheckAsync()
    {
        election.Check();
        return Task.CompletedTask;
    }

    protected override void WarnOfLongStart(TimeSpan waited) => logger.WaitsForStart($"The candidate for '{election.Name}'", waited);

    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (!election.IsContainerDisposed)
            {
                if (await CampaignAsync(stoppingToken).ConfigureAwait(false) is { } leadership)
                    await LeadAsync(leadership, stoppingToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The application stops, and this server has already resigned.
        }
        catch (ObjectDisposedException) when (election.IsContainerDisposed)
        {
            // The host was disposed without StopAsync. Disposing the provider released the leadership.
        }
    }

    private async Task<ILeadership?> CampaignAsync(CancellationToken stoppingToken)
    {
        try
        {
            return await election.Value.CampaignAsync(options.Value, stoppingToken).ConfigureAwait(false);
        }
        catch (Exception unavailable) when (unavailable is LockUnavailableException || !election.IsCreated)
        {
            status.RecordFailure(unavailable);
            var pause = _backoff.Next();
            logger.CannotCampaign(election.Name, unavailable.Message, pause);
            await Task.Delay(pause, Time, stoppingToken).ConfigureAwait(false);
            return null;
        }
    }

    private async Task LeadAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        var began = Time.GetTimestamp();
        TimeSpan pause;
        await using (leadership.ConfigureAwait(false))
        {
            logger.Leads(election.Name, leadership.FencingToken, _name);
            status.StartLeading(leadership, Time.GetUtcNow());
            var failure = await RunServiceAsync(leadership, stoppingToken).ConfigureAwait(false);
            status.StopLeading();
            if (stoppingToken.IsCancellationRequested || election.IsContainerDisposed)
            {
                logger.Resigns(election.Name);
                return;
            }

            _backoff.ReportLeadership(Time.GetElapsedTime(began));
            if (leadership.Lost.IsCancellationRequested && failure is (null or OperationCanceledException or LockLostException))
            {
                logger.Lost(election.Name, leadership.FencingToken, _name);
                return;
            }

            pause = _backoff.Next();
            if (failure is null)
            {
                logger.Ended(election.Name, _name, pause);
            }
            else
            {
                status.RecordFailure(failure);
                logger.Failed(failure, election.Name, _name, pause);
            }
        }

        // The pause comes after the resignation, so that another candidate can lead in the meantime.
        await Task.Delay(pause, Time, stoppingToken).ConfigureAwait(false);
    }

    [SuppressMessage("Design", "CA1031", Justification = "Exceptions of the service are logged and must not end the application.")]
    private async Task<Exception?> RunServiceAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, stoppingToken);
        using var reminder = new StopReminder(() => logger.IgnoresCancellation(election.Name, _name, StopReminder.Patience), Time, stop.Token);
        try
        {
            await service.ExecuteAsync(leadership, stop.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }
}
