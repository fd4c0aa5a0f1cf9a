using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.DependencyInjection;
using RedisLocking.Diagnostics;
using RedisLocking.Jobs;
using RedisLocking.Retries;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds jobs that run on a schedule, once for each occurrence, on one of several servers.</summary>
public static class CronJobServiceCollectionExtensions
{
    /// <summary>
    /// Runs the job once for each occurrence of <paramref name="cron"/>, on one of the servers that make this call. If that server fails
    /// or dies, another one starts the run again. The schedule follows the store's clock. <see cref="JobSchedulerOptions"/> keeps
    /// the jobs of applications apart that share a store.
    /// </summary>
    /// <typeparam name="TJob">
    /// The job. Each run gets it from a new scope. The start creates it once: a missing service stops the start, and any other failure is logged.
    /// </typeparam>
    /// <param name="services">The services to add to.</param>
    /// <param name="name">The name of the job and of its mutex, which must be the same on all servers.</param>
    /// <param name="cron">Five fields such as <c>0 2 * * *</c>, six with the seconds first, or a name such as <c>@daily</c>.</param>
    /// <param name="configure">Sets the time zone, the rule for missed runs, and the attempts.</param>
    /// <exception cref="ArgumentException">The expression, the time zone or an option is wrong, or the name already has a job.</exception>
    public static IServiceCollection AddCronJob<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TJob>(
        this IServiceCollection services, LockName name, string cron, Action<CronJobOptions>? configure = null)
        where TJob : class, ICronJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(name);
        var options = new CronJobOptions();
        configure?.Invoke(options);
        if (options.FindMistake() is { } mistake)
            throw new ArgumentException($"Job '{name}': {mistake}", nameof(configure));
        var schedule = ParseSchedule(name, cron, options.TimeZone);
        if (services.Any(service => service.IsKeyedService && service.ServiceType == typeof(CronSchedule) && Equals(service.ServiceKey, name.Value)))
            throw new ArgumentException($"There already is a job '{name}'. Each job needs its own name.", nameof(name));

        services.TryAddScoped<TJob>();
        services.TryAddSingleton(static provider => new JobMetrics(provider.GetService<IMeterFactory>()));
        return services
            .AddKeyedSingleton(name.Value, schedule)
            .AddSingleton<IHostedService>(provider =>
                CreateHost(provider, name, schedule, options, new ScopedJob(provider, static scope => scope.GetRequiredService<TJob>())));
    }

    private static CronJobHost CreateHost(IServiceProvider services, LockName name, CronSchedule schedule, CronJobOptions options, ScopedJob work)
    {
        var all = services.GetService<IOptions<JobSchedulerOptions>>()?.Value ?? new JobSchedulerOptions();
        var scheduler = FindScheduler(all.Application, services.GetService<IHostEnvironment>()) with { Schedule = schedule.Text };
        var job = new CronJob(AddPrefix(all.NamePrefix, name), schedule, scheduler, options, work);
        var shared = new FromProvider<IDistributedJob>(services, options.ProviderKey, job.Name, () => services.GetLocks(options.ProviderKey)
            .Job(job.Name, new JobOptions { MaxAttempts = options.MaxAttempts, Wait = options.Wait, Lease = options.Lease, Scheduler = scheduler }));
        return new CronJobHost(
            job, shared, services.GetRequiredService<JobMetrics>(), services.GetService<IHostApplicationLifetime>(), services.GetTime(), services.GetLogger());
    }

    // A configuration without the value can give an empty text.
    private static JobScheduler FindScheduler(string? application, IHostEnvironment? host) => string.IsNullOrEmpty(application)
        ? new(JobSchedulers.Sanitize(host?.ApplicationName) ?? JobSchedulers.ProcessDefault.Application) { Environment = JobSchedulers.Sanitize(host?.EnvironmentName) }
        : ReadOption(nameof(JobSchedulerOptions.Application), () => new JobScheduler(application));

    private static LockName AddPrefix(string? prefix, LockName name) =>
        string.IsNullOrEmpty(prefix) ? name : ReadOption(nameof(JobSchedulerOptions.NamePrefix), () => new LockName(prefix + name.Value));

    private static T ReadOption<T>(string option, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (ArgumentException mistake)
        {
            throw new InvalidOperationException($"{nameof(JobSchedulerOptions)}.{option} is wrong. {mistake.Message}", mistake);
        }
    }

    private static CronSchedule ParseSchedule(LockName name, string cron, string timeZone)
    {
        try
        {
            return CronSchedule.Parse(cron, timeZone);
        }
        catch (FormatException mistake)
        {
            throw new ArgumentException($"Job '{name}': {mistake.Message}", mistake);
        }
    }
}
