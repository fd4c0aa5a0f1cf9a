using System.Globalization;
using DuplicateRegistrations.Registrations;
using Spectre.Console;

namespace DuplicateRegistrations.Reports;

/// <summary>Writes the result table and a summary to the console.</summary>
internal static class ConsoleReport
{
    public static void Write(IAnsiConsole console, JobResult result)
    {
        var without = result.WithoutLock;
        var with = result.WithLock;
        var table = new Table().RoundedBorder()
            .AddColumn("")
            .AddColumn(new TableColumn("without the lock").RightAligned())
            .AddColumn(new TableColumn("with the lock").RightAligned());
        AddRow("users", without.Users, with.Users);
        AddRow("requests", without.Responses.Total, with.Responses.Total);
        table.AddEmptyRow();
        AddRow("201 Created", without.Responses.Created, with.Responses.Created);
        AddRow("409 RegistrationInProgress", without.Responses.Conflicts, with.Responses.Conflicts);
        AddRow("409 UserAlreadyRegistered", without.Responses.AlreadyRegistered, with.Responses.AlreadyRegistered);
        AddRow("other responses", without.Responses.Unexpected, with.Responses.Unexpected);
        table.AddEmptyRow();
        AddRow("rows stored", without.UsersStored, with.UsersStored);
        AddRow("points granted", without.PointsGranted, with.PointsGranted);
        AddRow("locks left behind", withoutLock: null, with.LocksLeft);
        console.WriteLine();
        console.Write(table);

        foreach (var (description, count) in without.Responses.UnexpectedByDescription.Concat(with.Responses.UnexpectedByDescription))
            console.MarkupLineInterpolated($"[yellow]{count} × {description}[/]");

        console.MarkupLineInterpolated($"Without the lock: {without.UsersStored} rows for {without.Users} users.");
        if (with.LostAnswers is { } lost)
        {
            console.MarkupLineInterpolated($"{lost.Lost} of {lost.Clients} clients disconnected before the response arrived.");
            console.MarkupLineInterpolated(
                $"All clients retried with the same Idempotency-Key, and {lost.Registered} received 201 without creating a duplicate.");
        }

        if (with.IsCorrect)
            console.MarkupLineInterpolated($"[green]With the lock: each user was registered once, duplicates received 409, and no lock was left behind.[/]");
        else
            console.MarkupLineInterpolated($"[red]With the lock: a check failed. See the table.[/]");

        console.WriteLine("The [Locked] attribute is in samples/UserRegistration/RegisterUser.cs.");

        void AddRow(string label, long? withoutLock, long? withLock) => table.AddRow(label, FormatNumber(withoutLock), FormatNumber(withLock));
    }

    private static string FormatNumber(long? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "–";
}
