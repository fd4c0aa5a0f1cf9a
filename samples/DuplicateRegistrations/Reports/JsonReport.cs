using System.Text.Json;
using DuplicateRegistrations.Registrations;

namespace DuplicateRegistrations.Reports;

/// <summary>Formats the result for the <c>--json</c> option.</summary>
internal static class JsonReport
{
    private static readonly JsonSerializerOptions Format = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    public static string Write(JobResult result)
    {
        var responses = result.WithLock.Responses;
        var withLock = result.WithLock;
        var withoutLock = result.WithoutLock;
        return JsonSerializer.Serialize(
            new
            {
                result.Provider,
                result.Servers,
                withLock.Users,
                Requests = responses.Total,
                responses.Created,
                responses.Conflicts,
                responses.AlreadyRegistered,
                responses.Unexpected,
                withLock.UsersStored,
                withLock.PointsGranted,
                withLock.LocksLeft,
                withLock.LostAnswers,
                WithoutLock = new { withoutLock.UsersStored, withoutLock.PointsGranted },
            },
            Format);
    }
}
