using System.CommandLine;
using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using Spectre.Console;
using Status = RedisLocking.Cli.Doctor.Status;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock doctor</c>, which checks whether a Redis server is suitable for locks and recommends changes.</summary>
internal sealed class DoctorCommand
{
    private const string DefaultStorePrefix = "store";

    private readonly Option<string> _storePrefix = new("--store-prefix")
    {
        Description = $"The key prefix of your versioned values. The checks use keys below it (default: {DefaultStorePrefix})",
        HelpName = "prefix",
    };

    private readonly Option<bool> _strict = new("--strict")
    {
        Description = $"Also exit with {ExitCodes.CheckFailed} if the status of a check is warning or unknown",
    };

    public Command Create(CommandHost host)
    {
        var command = new Command("doctor", "Tests each feature on your Redis server, checks its settings, and recommends changes") { _storePrefix, _strict };
        host.SetAction(command, (parsed, report) => ExamineAsync(parsed, report, host));
        return command.WithExamples("redislock doctor", "redislock doctor --prefix shop --strict --json");
    }

    private async Task<int> ExamineAsync(ParseResult parsed, Report report, CommandHost host)
    {
        var redisOptions = host.Connection.CreateRedisOptions(parsed);
        await using var examination = new Examination(redisOptions, parsed.GetValue(_storePrefix) ?? DefaultStorePrefix, host.Clock);
        using var interruption = new Interruption();
        try
        {
            var diagnosis = await report.RunWithStatusAsync("examining…", () => examination.RunAsync(interruption.Token));
            Show(diagnosis, report);
            if (interruption.Token.IsCancellationRequested)
                return interruption.ExitCode;

            // Status values are ordered by severity: Unknown, Warning, and then Failed.
            var failureThreshold = parsed.GetValue(_strict) ? Status.Unknown : Status.Failed;
            return diagnosis.Status >= failureThreshold ? ExitCodes.CheckFailed : ExitCodes.Success;
        }
        catch (Exception) when (interruption.Token.IsCancellationRequested)
        {
            var failure = new Failure("interrupted", "The examination was interrupted.", interruption.ExitCode);
            return report.Fail(AppendCleanupResult(failure, examination));
        }
        catch (Exception error)
        {
            return report.Fail(AppendCleanupResult(Failure.From(error), examination));
        }
    }

    private static void Show(Diagnosis diagnosis, Report report)
    {
        if (report.IsInteractive)
            AnsiConsole.Write(DiagnosisText.Render(diagnosis));
        else
            report.WriteResult(diagnosis, DiagnosisJson.Default.Diagnosis, () => DiagnosisText.FormatLines(diagnosis));
    }

    private static Failure AppendCleanupResult(Failure failure, Examination examination)
    {
        if (examination.CleanupResult is not { } cleanup)
            return failure;

        return failure with { Message = $"{failure.Message} {cleanup.Summary} {cleanup.Advice}".TrimEnd() };
    }
}
