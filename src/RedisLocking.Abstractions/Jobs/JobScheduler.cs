using RedisLocking.Names;

namespace RedisLocking.Jobs;

/// <summary>
/// The application that starts a job, and its schedule. The job's record keeps it, so that a changed schedule is noticed, and so are two
/// different jobs with one name.
/// </summary>
/// <param name="Application">The name of the application. Applications that share a job on purpose use the same name.</param>
/// <exception cref="ArgumentException">A text is blank or longer than <see cref="MaxLength"/>, or contains a control character.</exception>
public sealed record JobScheduler(string Application)
{
    /// <summary>The largest number of characters in each of the texts: 1,024.</summary>
    public const int MaxLength = 1024;

    /// <summary>The name of the application.</summary>
    public string Application { get; init => field = Checked(value, nameof(Application)); } = Checked(Application, nameof(Application));

    /// <summary>The environment of the application, such as <c>Production</c>.</summary>
    /// <value>Default: null, which matches every environment.</value>
    public string? Environment { get; init => field = value is null ? null : Checked(value, nameof(Environment)); }

    /// <summary>The cron expression and its time zone, such as <c>0 2 * * * (Europe/Berlin)</c>.</summary>
    /// <value>Default: null, which means that the caller has its own way to choose the occurrences.</value>
    public string? Schedule { get; init => field = value is null ? null : Checked(value, nameof(Schedule)); }

    private static string Checked(string text, string name) =>
        !string.IsNullOrWhiteSpace(text) && text.Length <= MaxLength && !text.Any(char.IsControl) && Utf16.IndexOfLoneSurrogate(text) < 0
            ? text
            : throw new ArgumentException($"{name} must be 1 to {MaxLength} characters of valid Unicode, not blank and without control characters.", name);
}
