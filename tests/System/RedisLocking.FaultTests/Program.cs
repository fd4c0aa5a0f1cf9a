using RedisLocking.FaultTests.Campaigns;

// Runs the tests. With "campaign --minutes N --seed S", which tests/run.sh faults passes, runs a long campaign on all topologies.
return args is ["campaign", .. var options]
    ? await LongCampaign.RunAsync(options)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
