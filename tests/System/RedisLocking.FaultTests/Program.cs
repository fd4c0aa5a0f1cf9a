using RedisLocking.FaultTests.Campaigns;

// Runs the tests. With "campaign --minutes N --seed S", which tests/run.sh faults passes, runs a long campaign on all topologies.
if (args is ["campaign", .. var options])
    return await LongCampaign.RunAsync(options);

return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
